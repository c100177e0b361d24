# Input: layers.txt, then the paths of all C++ files. Prints each forbidden include and exits with 1 if there is one.

function parent(path) { return sub(/\/[^\/]*$/, "", path) ? path : "" }

function module_of(path) {
  while (path != "" && !(path in module_at)) path = parent(path)
  return path == "" ? "" : module_at[path]
}

# Returns the file that `file` includes as `name`, or "" for a system or generated header.
function resolve(file, name,    roots, count, i, path) {
  count = split(parent(file) " framework framework/include tools tests", roots, " ")
  for (i = 1; i <= count; i++) {
    path = roots[i] "/" name
    while (sub(/\/\.\//, "/", path) || sub(/[^\/.]+\/\.\.\//, "", path)) continue
    if (path in exists) return path
  }
  return ""
}

function bypasses_port(from, to) {
  if (from !~ /^framework\// || from == "framework/app") return 0
  if (to == "framework/memory") return from !~ /^framework\/(testing|replay)/
  return to == "framework/postgres" || to == "framework/jetstream"
}

function fail(message) { print message; failed = 1 }

function check(file, from,    line, number, parts, target, to, prefix) {
  while ((getline line < file) > 0) {
    number++
    if (line !~ /^[ \t]*#[ \t]*include/) continue
    split(line, parts, /["<>]/)
    target = resolve(file, parts[2])
    to = module_of(target)
    if (to == "" || to == from) continue
    prefix = file ":" number ": " from " may not include " to
    if (layer[to] >= layer[from]) fail(prefix ", which is not in a lower layer; see tools/setup/checks/layers.txt")
    else if (bypasses_port(from, to)) fail(prefix ", which is an adapter; use its port in framework/ports")
  }
  close(file)
}

function declare(name,    folders, i) {
  layer[name] = FNR
  module_at[name] = name
}

NR == FNR { if ($0 !~ /^#/) for (i = 1; i <= NF; i++) declare($i); next }
{ files[++total] = $0; exists[$0] = 1 }

END {
  for (n = 1; n <= total; n++) {
    module = module_of(files[n])
    if (module == "") fail(files[n] ": folder has no layer; add it to tools/setup/checks/layers.txt")
    else check(files[n], module)
  }
  exit failed
}
