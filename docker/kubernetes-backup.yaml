# SPDX-License-Identifier: MIT
# Backs up all shards every five minutes, to a volume of its own. See docs/operate/KUBERNETES.md.
apiVersion: v1
kind: PersistentVolumeClaim
metadata:
  name: aryavarth-backup
  labels:
    app: aryavarth-backup
spec:
  accessModes: [ReadWriteOnce]
  resources:
    requests:
      storage: 50Gi
---
apiVersion: batch/v1
kind: CronJob
metadata:
  name: aryavarth-backup
  # Not the label of the servers, which their Services and their disruption budget select.
  labels: &labels
    app: aryavarth-backup
spec:
  schedule: "*/5 * * * *"
  concurrencyPolicy: Forbid
  jobTemplate:
    metadata:
      labels: *labels
    spec:
      # The next run is the retry.
      backoffLimit: 0
      # A pod that never starts must not block all later runs. A full backup must fit into this.
      activeDeadlineSeconds: 21600
      template:
        metadata:
          labels: *labels
        spec:
          restartPolicy: Never
          automountServiceAccountToken: false
          enableServiceLinks: false
          securityContext:
            runAsNonRoot: true
            runAsUser: 65532
            runAsGroup: 65532
            fsGroup: 65532
            seccompProfile:
              type: RuntimeDefault
          containers:
            - name: backup
              image: aryavarth:0.6.0
              args: [backup, /backup/1, --server, "http://aryavarth:8080",
                --token-file, /secret/backup.token]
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
                - name: secret
                  mountPath: /secret
                  readOnly: true
                - name: tmp
                  mountPath: /tmp
          volumes:
            - name: tmp
              emptyDir: {}
            - name: backup
              persistentVolumeClaim:
                claimName: aryavarth-backup
            - name: secret
              secret:
                secretName: aryavarth
                defaultMode: 0440
                items:
                  - key: backup.token
                    path: backup.token
