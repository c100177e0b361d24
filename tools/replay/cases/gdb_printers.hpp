#pragma once

namespace quadrille::cases {

/// Python pretty-printers that show a Protobuf message as its fields. They only read memory, so they also work after a
/// crash. They assume the layouts of Protobuf 3.21 and libstdc++; a field that does not fit is shown raw.
inline constexpr const char* gdb_printers = R"python(
def protobuf_string(pointer):
    words = gdb.Value(int(pointer) & ~3).cast(gdb.lookup_type("unsigned long").pointer())
    return words[0].cast(gdb.lookup_type("char").pointer()).lazy_string(length=int(words[1]))

def protobuf_value(value):
    kind = value.type.strip_typedefs().unqualified()
    name = kind.tag or ""
    try:
        if name.endswith("::ArenaStringPtr"):
            return protobuf_string(value["tagged_ptr_"]["ptr_"])
        if kind.code == gdb.TYPE_CODE_PTR and int(value):
            return protobuf_string(value) if "basic_string" in str(kind) else value.dereference()
    except gdb.error:
        pass
    return value

class ProtobufMessage:
    def __init__(self, fields):
        self.fields = fields

    def children(self):
        for field in self.fields.type.fields():
            if not field.name.startswith("_"):
                yield field.name, protobuf_value(self.fields[field])

class ProtobufList:
    def __init__(self, value, kind):
        self.size = int(value["current_size_"])
        pointer = kind.template_argument(0).pointer()
        if "::RepeatedPtrField<" in kind.tag:
            self.items = value["rep_"]["elements"].address.cast(pointer.pointer())
        else:
            self.items = value["arena_or_elements_"].cast(pointer)

    def display_hint(self):
        return "array"

    def to_string(self):
        return "%d items" % self.size

    def children(self):
        return ((str(i), protobuf_value(self.items[i])) for i in range(self.size))

def protobuf_printer(value):
    try:
        if value.type.code == gdb.TYPE_CODE_REF:
            value = value.referenced_value()
        kind = value.type.strip_typedefs()
        if kind.code != gdb.TYPE_CODE_STRUCT:
            return None
        if (kind.tag or "").startswith("google::protobuf::Repeated"):
            return ProtobufList(value, kind)
        return ProtobufMessage(value["_impl_"])
    except RuntimeError:
        return None

gdb.pretty_printers.append(protobuf_printer)
)python";

}  // namespace quadrille::cases
