quadrille_messages(quadrille_checker_messages PROTOS quadrille/policy/v1/policy.proto DEPS quadrille::options)
