# Of the saga that is measured.
set(bench_protos)
foreach(participant opener first second third)
  list(APPEND bench_protos bench/${participant}/v1/${participant}_events.proto bench/${participant}/v1/${participant}.proto)
endforeach()
quadrille_contract(bench_contracts PROTOS ${bench_protos})
quadrille_merge_messages(bench_contracts)
