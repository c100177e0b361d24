apiVersion: apps/v1
kind: Deployment
metadata:
  name: "@dashed_participant@"
  labels: {app.kubernetes.io/name: "@dashed_participant@"}
spec:
  # All serve requests. With one partition, one handles the events; `quadrille deploy --partitions` divides them.
  replicas: 2
  strategy: {rollingUpdate: {maxUnavailable: 0, maxSurge: 1}}
  selector:
    matchLabels: {app.kubernetes.io/name: "@dashed_participant@"}
  template:
    metadata:
      labels: {app.kubernetes.io/name: "@dashed_participant@"}
    spec:
      # Longer than the stop delay plus the stop timeout, which applies first to the steps and then to the outbox.
      terminationGracePeriodSeconds: 60
      automountServiceAccountToken: false
      enableServiceLinks: false
      securityContext: {runAsNonRoot: true, fsGroup: 10001, seccompProfile: {type: RuntimeDefault}}
      containers:
        - name: participant
          image: project-image
          # With commands, views or lists, it starts only if that file has the setting http-caller.
          command: ["@program@", --config, production/@participant@.conf]
          env:
            - {name: QUADRILLE_HTTP, value: "0.0.0.0:8080"}
            - {name: QUADRILLE_LOG_FORMAT, value: json}
            # Requests are still served for this long after SIGTERM, while the Service stops sending them.
            - {name: QUADRILLE_STOP_DELAY, value: 10s}
          ports: [{name: http, containerPort: 8080}]
          startupProbe: {httpGet: {path: /live, port: http}, periodSeconds: 2, timeoutSeconds: 2, failureThreshold: 150}
          readinessProbe: {httpGet: {path: /ready, port: http}, periodSeconds: 3, timeoutSeconds: 3, failureThreshold: 2}
          livenessProbe: {httpGet: {path: /live, port: http}, periodSeconds: 10, timeoutSeconds: 5, failureThreshold: 6}
          resources: {requests: {cpu: 100m, memory: 128Mi}}
          securityContext: {allowPrivilegeEscalation: false, readOnlyRootFilesystem: true, capabilities: {drop: [ALL]}}
          volumeMounts: [{name: settings, mountPath: /srv/@project@/production, readOnly: true}]
      volumes:
        - name: settings
          secret: {secretName: "@dashed_participant@", defaultMode: 0440}
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: "@dashed_participant@"
  labels: {app.kubernetes.io/name: "@dashed_participant@"}
spec:
  maxUnavailable: 1
  selector:
    matchLabels: {app.kubernetes.io/name: "@dashed_participant@"}
---
# The API has no authentication of its own. Give this label to your authenticating proxy and to Prometheus.
# If they run in another namespace, add a namespaceSelector for it beside the podSelector.
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: "@dashed_participant@"
  labels: {app.kubernetes.io/name: "@dashed_participant@"}
spec:
  podSelector:
    matchLabels: {app.kubernetes.io/name: "@dashed_participant@"}
  policyTypes: [Ingress]
  ingress:
    - from:
        - podSelector: {matchExpressions: [{key: "@dashed_project@-client", operator: Exists}]}
---
apiVersion: v1
kind: Service
metadata:
  name: "@dashed_participant@"
  labels: {app.kubernetes.io/name: "@dashed_participant@"}
spec:
  selector: {app.kubernetes.io/name: "@dashed_participant@"}
  ports: [{name: http, port: 80, targetPort: http}]
