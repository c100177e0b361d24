# @project@ on Kubernetes, with your own NATS and PostgreSQL. The Deployment page of Quadrille's manual has the commands.
# `quadrille new participant` adds to this file.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
namePrefix: @dashed_project@-
labels:
  - pairs: {app.kubernetes.io/part-of: "@dashed_project@"}
    includeSelectors: true

# Name the image that you built from compose/Dockerfile and pushed. Give each release a new tag.
images:
  - {name: project-image, newName: registry.example/@dashed_project@, newTag: "1"}

resources:
  - kubernetes/prepare-servers.yaml
  - kubernetes/tracker.yaml

# The name of a Secret ends in a hash of its content, so a changed file replaces the pods that use it.
# If a service's settings name a further file, such as a provider's token, add it to that service's list.
secretGenerator:
  - name: tracker
    files: [production/tracker.conf, production/ca.pem, production/tracker-token, production/tracker.key, production/tracker.pem]
  - envs: [production/administrator.env]
    name: database-administrator
    options: {labels: {app.kubernetes.io/name: prepare-servers}}
  # The Job creates each service's role, so it needs all settings.
  - name: prepare-servers
    options: {labels: {app.kubernetes.io/name: prepare-servers}}
    files:
      - production/ca.pem
      - production/deployer.conf
      - production/tracker.conf
