quadrille_library(evolution
  SOURCES deploy_order.cpp flow_change.cpp merge.cpp wire_change.cpp
  INCLUDE ${PROJECT_SOURCE_DIR}/tools
  DEPS quadrille::checker)
