#include "http/gzip.hpp"

#include <stdexcept>
#include <zlib.h>

namespace quadrille::http {

std::string gzip(std::string_view bytes) {
  constexpr int with_gzip_header = 16 + MAX_WBITS;
  constexpr int default_memory_level = 8;
  constexpr uLong header_and_trailer = 18;
  std::string packed(compressBound(bytes.size()) + header_and_trailer, '\0');
  z_stream stream{};
  stream.next_in = reinterpret_cast<Bytef*>(const_cast<char*>(bytes.data()));  // zlib only reads it
  stream.avail_in = static_cast<uInt>(bytes.size());
  stream.next_out = reinterpret_cast<Bytef*>(packed.data());
  stream.avail_out = static_cast<uInt>(packed.size());
  deflateInit2(&stream, Z_DEFAULT_COMPRESSION, Z_DEFLATED, with_gzip_header, default_memory_level, Z_DEFAULT_STRATEGY);
  const int result = deflate(&stream, Z_FINISH);  // also fails if the stream could not be set up
  packed.resize(stream.total_out);
  deflateEnd(&stream);
  if (result != Z_STREAM_END) throw std::runtime_error("cannot compress the request");
  return packed;
}

}  // namespace quadrille::http
