# Writes the bytes of SOURCES as C++; see quadrille_embed() in CMakeLists.txt.
set(arrays "")
set(entries "")
set(number 0)
foreach(file IN LISTS SOURCES)
  get_filename_component(name ${file} NAME)
  file(READ ${file} hex HEX)
  string(REGEX REPLACE "(..)" "'\\\\x\\1'," bytes "${hex}")
  string(APPEND arrays "static const char file_${number}[] = {${bytes}};\n")
  string(APPEND entries "    {\"${name}\", {file_${number}, sizeof(file_${number})}},\n")
  math(EXPR number "${number} + 1")
endforeach()
file(WRITE ${OUTPUT} "#include \"${HEADER}\"\n\n${arrays}
std::span<const quadrille::data::EmbeddedFile> ${FUNCTION}() {
  static const quadrille::data::EmbeddedFile files[] = {\n${entries}  };
  return files;
}\n")
