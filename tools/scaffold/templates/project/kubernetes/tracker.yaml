apiVersion: apps/v1
kind: Deployment
metadata:
  name: tracker
  labels: {app.kubernetes.io/name: tracker}
spec:
  replicas: 1
  strategy: {rollingUpdate: {maxUnavailable: 0, maxSurge: 1}}
  selector:
    matchLabels: {app.kubernetes.io/name: tracker}
  template:
    metadata:
      labels: {app.kubernetes.io/name: tracker}
    spec:
      terminationGracePeriodSeconds: 60
      automountServiceAccountToken: false
      enableServiceLinks: false
      securityContext: {runAsNonRoot: true, fsGroup: 10001, seccompProfile: {type: RuntimeDefault}}
      containers:
        - name: tracker
          image: project-image
          command: [quadrille-tracker, --config, production/tracker.conf]
          env:
            - {name: QUADRILLE_HTTP, value: "0.0.0.0:8080"}
            - {name: QUADRILLE_HTTP_CERTIFICATE, value: production/tracker.pem}
            - {name: QUADRILLE_HTTP_KEY, value: production/tracker.key}
            - {name: QUADRILLE_LOG_FORMAT, value: json}
            # Requests are still served for this long after SIGTERM, while the Service stops sending them.
            - {name: QUADRILLE_STOP_DELAY, value: 10s}
          ports: [{name: https, containerPort: 8080}]
          startupProbe: {httpGet: {path: /live, port: https, scheme: HTTPS}, periodSeconds: 2, timeoutSeconds: 2, failureThreshold: 150}
          readinessProbe: {httpGet: {path: /ready, port: https, scheme: HTTPS}, periodSeconds: 3, timeoutSeconds: 3, failureThreshold: 2}
          livenessProbe: {httpGet: {path: /live, port: https, scheme: HTTPS}, periodSeconds: 10, timeoutSeconds: 5, failureThreshold: 6}
          resources: {requests: {cpu: 100m, memory: 128Mi}}
          securityContext: {allowPrivilegeEscalation: false, readOnlyRootFilesystem: true, capabilities: {drop: [ALL]}}
          volumeMounts: [{name: settings, mountPath: /srv/@project@/production, readOnly: true}]
      volumes:
        - name: settings
          secret: {secretName: tracker, defaultMode: 0440}
---
apiVersion: v1
kind: Service
metadata:
  name: tracker
  labels: {app.kubernetes.io/name: tracker}
spec:
  selector: {app.kubernetes.io/name: tracker}
  ports: [{name: https, port: 443, targetPort: https}]
