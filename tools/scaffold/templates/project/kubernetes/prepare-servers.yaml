# Creates the databases and roles, applies the migrations, and then creates the stream and the consumers. It is safe to
# repeat, and has no deadline, because a migration can take long. A Job cannot change, so delete it before each apply.
apiVersion: batch/v1
kind: Job
metadata:
  name: prepare-servers
  labels: {app.kubernetes.io/name: prepare-servers}
spec:
  template:
    spec:
      restartPolicy: Never
      automountServiceAccountToken: false
      enableServiceLinks: false
      securityContext: {runAsNonRoot: true, fsGroup: 10001, seccompProfile: {type: RuntimeDefault}}
      initContainers:
        - name: migrate
          image: project-image
          command: [quadrille, migrate, --project, ".", --database-url, "user=$(PGUSER)"]
          envFrom: [{secretRef: {name: database-administrator}}]
          resources: {requests: {cpu: 100m, memory: 64Mi}}
          securityContext: {allowPrivilegeEscalation: false, readOnlyRootFilesystem: true, capabilities: {drop: [ALL]}}
          volumeMounts: [{name: settings, mountPath: /srv/@project@/production, readOnly: true}]
      containers:
        - name: deploy
          image: project-image
          command: [quadrille, deploy, --project, "."]
          resources: {requests: {cpu: 100m, memory: 64Mi}}
          securityContext: {allowPrivilegeEscalation: false, readOnlyRootFilesystem: true, capabilities: {drop: [ALL]}}
          volumeMounts: [{name: settings, mountPath: /srv/@project@/production, readOnly: true}]
      volumes:
        - name: settings
          secret: {secretName: prepare-servers, defaultMode: 0440}
