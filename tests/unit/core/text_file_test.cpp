#include "core/text_file.hpp"

#include "core/secret_file.hpp"
#include "support/input_files.hpp"

namespace quadrille {
namespace {

using namespace std::string_literals;
using TextFile = InputFiles;

TEST_F(TextFile, GivesTheSameTextHoweverAnEditorHasSavedIt) {
  for (const auto& bytes :
       {"ä😀\nb\n"s, "\ufeffä😀\r\nb\r\n"s, "ä😀\rb\r"s, "\xFF\xFE\xE4\0\x3D\xD8\0\xDE\r\0\n\0b\0\r\0\n\0"s,
        "\xFE\xFF\0\xE4\xD8\x3D\xDE\0\0\n\0b\0\n"s}) {
    EXPECT_EQ(read_text_file(write("file", bytes), 1), "ä😀\nb\n");
    EXPECT_EQ(read_secret_file("--password-file", at("file")), "ä😀");
  }
}

TEST_F(TextFile, WithOnlyAMarkIsEmpty) {
  for (const auto* bytes : {"", "\ufeff", "\xFF\xFE"}) EXPECT_EQ(read_text_file(write("file", bytes), 1), "");
}

TEST_F(TextFile, InAnotherWideEncodingIsRefusedWithTheFix) {
  const auto without_mark = as_utf16("a = 1").substr(2);
  const auto cut_off = as_utf16("a = 1").substr(0, 5);
  for (const auto& bytes : {without_mark, cut_off, "\xFF\xFE\0\0z\0\0\0"s, "\0\0\xFE\xFF\0\0\0z"s})
    EXPECT_THAT([&] { static_cast<void>(read_text_file(write("file", bytes), 1)); },
                testing::ThrowsMessage<std::runtime_error>(
                    at("file") + " is neither UTF-8 nor UTF-16 with a byte order mark; save it as UTF-8"));
}

}  // namespace
}  // namespace quadrille
