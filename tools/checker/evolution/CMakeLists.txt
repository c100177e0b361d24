quadrille_library(evolution
  SOURCES command_change.cpp deploy_order.cpp deployment_conflict.cpp flow_change.cpp merge.cpp replacement.cpp wire_change.cpp
  INCLUDE ${PROJECT_SOURCE_DIR}/tools
  DEPS quadrille::checker)
