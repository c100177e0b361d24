# The contracts of tests/support/shop.
set(shop_protos)
foreach(participant order payment inventory shipping)
  list(APPEND shop_protos shop/${participant}/v1/${participant}_events.proto shop/${participant}/v1/${participant}.proto)
endforeach()
quadrille_contract(shop_contracts PROTOS ${shop_protos})
quadrille_merge_messages(shop_contracts)
target_compile_options(shop_contracts PRIVATE -g2)  # event fields for `quadrille debug --gdb`
set_target_properties(shop_contracts PROPERTIES QUADRILLE_PROFILE plain)

# The same flow, conducted.
set(orchestrated_protos)
foreach(participant checkout till shelf parcels)
  list(APPEND orchestrated_protos orchestrated/${participant}/v1/${participant}_events.proto orchestrated/${participant}/v1/${participant}.proto)
endforeach()
quadrille_contract(orchestrated_contracts PROTOS ${orchestrated_protos})
