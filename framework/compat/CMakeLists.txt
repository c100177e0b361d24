# The adapters are part of the libraries that released programs link already.
target_sources(quadrille_runtime PRIVATE calls_to_reverse.cpp older_run.cpp past_calls.cpp released_calls.cpp)
target_sources(quadrille_contract PRIVATE legacy_fingerprint.cpp)
target_sources(quadrille_testing PRIVATE step_answers.cpp)
