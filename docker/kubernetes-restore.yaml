# SPDX-License-Identifier: MIT
# An idle pod with the backups, in which you run `aryavarth restore`. See KUBERNETES.md.
# `restore` needs no volume for /tmp. Kubernetes would refuse to add one to an existing Pod.
apiVersion: v1
kind: Pod
metadata:
  name: aryavarth-restore
  labels:
    app: aryavarth-restore
spec:
  automountServiceAccountToken: false
  enableServiceLinks: false
  # As process 1, `sleep` ignores SIGTERM.
  terminationGracePeriodSeconds: 1
  securityContext:
    runAsNonRoot: true
    runAsUser: 65532
    runAsGroup: 65532
    fsGroup: 65532
    seccompProfile:
      type: RuntimeDefault
  containers:
    - name: restore
      image: aryavarth:0.6.0
      command: [sleep, infinity]
      resources:
        requests:
          cpu: 100m
          memory: 64Mi
      securityContext:
        allowPrivilegeEscalation: false
        readOnlyRootFilesystem: true
        capabilities:
          drop: [ALL]
      volumeMounts:
        - name: backup
          mountPath: /backup
  volumes:
    - name: backup
      persistentVolumeClaim:
        claimName: aryavarth-backup
