add_subdirectory(proto)

quadrille_library(checker
  SOURCES alternatives.cpp baseline.cpp buf_workspace.cpp check.cpp components.cpp finding.cpp graph.cpp import_roots.cpp json.cpp junit.cpp load.cpp metrics.cpp policy.cpp proto_files.cpp proto_source.cpp report.cpp rule_book.cpp saga_flow.cpp sarif.cpp source_importer.cpp subject_pattern.cpp well_known_files.cpp
          rules/care.cpp rules/compensation.cpp rules/configuration.cpp rules/cycles.cpp rules/data.cpp rules/flow.cpp rules/holds.cpp
          rules/joins.cpp rules/orchestration.cpp rules/pivot.cpp rules/races.cpp rules/size.cpp rules/step_kinds.cpp rules/subjects.cpp rules/timing.cpp
          rules/undo_design.cpp rules/wiring.cpp rules/gathers.cpp rules/waits.cpp rules/late_steps.cpp rules/references.cpp
  INCLUDE ${PROJECT_SOURCE_DIR}/tools
  DEPS quadrille::contract quadrille::history protobuf::libprotoc
  PRIVATE quadrille::data quadrille::temporary quadrille::terminal nlohmann_json::nlohmann_json QuadrilleDep::yaml_cpp quadrille_checker_messages)
target_compile_definitions(quadrille_checker PRIVATE QUADRILLE_VERSION="${PROJECT_VERSION}")
