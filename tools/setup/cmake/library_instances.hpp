// Part of the precompiled headers of g++, which instantiates in every unit the templates that inline functions use.
// <ostream> thus costs each unit the whole implementation of std::format, although the C++ library contains it.
#pragma once

#include <format>

// These signatures belong to the library of GCC 16. Its copy lacks the specifier `?`.
#if _GLIBCXX_RELEASE == 16
namespace std::__format {
extern template _Sink_iter<char> __do_vformat_to<char, 1>(_Sink_iter<char>, string_view, format_context&);
extern template _Sink_iter<wchar_t> __do_vformat_to<wchar_t, 1>(_Sink_iter<wchar_t>, wstring_view, wformat_context&);
}  // namespace std::__format
#endif
