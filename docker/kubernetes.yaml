# SPDX-License-Identifier: MIT
# A cluster of three pods. KUBERNETES.md says how to make its image and its Secret, and how to
# run it. Clients in the same namespace use http://aryavarth:8080.
apiVersion: v1
kind: Service
metadata:
  name: aryavarth
  labels: &labels
    app: aryavarth
spec:
  selector: *labels
  ports:
    - name: http
      port: 8080
---
# Names by which the pods find each other, also before they are ready.
apiVersion: v1
kind: Service
metadata:
  name: aryavarth-peers
  labels: &labels
    app: aryavarth
spec:
  selector: *labels
  clusterIP: None
  publishNotReadyAddresses: true
  ports:
    - name: peers
      port: 7070
---
# A drain of nodes takes one pod after the other.
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: aryavarth
  labels: &labels
    app: aryavarth
spec:
  selector:
    matchLabels: *labels
  maxUnavailable: 1
---
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: aryavarth
  labels: &labels
    app: aryavarth
spec:
  replicas: 3
  serviceName: aryavarth-peers
  # A new cluster waits for all three.
  podManagementPolicy: Parallel
  selector:
    matchLabels: *labels
  template:
    metadata:
      labels: *labels
    spec:
      automountServiceAccountToken: false
      enableServiceLinks: false
      terminationGracePeriodSeconds: 60
      securityContext:
        runAsNonRoot: true
        runAsUser: 65532
        runAsGroup: 65532
        fsGroup: 65532
        seccompProfile:
          type: RuntimeDefault
      affinity:
        podAntiAffinity:
          preferredDuringSchedulingIgnoredDuringExecution:
            - weight: 100
              podAffinityTerm:
                topologyKey: kubernetes.io/hostname
                labelSelector:
                  matchLabels: *labels
      containers:
        - name: aryavarth
          image: aryavarth:0.6.0
          args: [serve, --dir, /data, --listen, "0.0.0.0:8080"]
          env:
            - name: POD_NAME
              valueFrom:
                fieldRef:
                  fieldPath: metadata.name
            - name: ARYAVARTH_PEER_ADDRESS
              value: $(POD_NAME).aryavarth-peers:7070
            - name: ARYAVARTH_PEERS
              value: "aryavarth-0.aryavarth-peers:7070,\
                aryavarth-1.aryavarth-peers:7070,\
                aryavarth-2.aryavarth-peers:7070"
            - name: ARYAVARTH_PEER_KEY
              value: /secret/peer.key
            - name: ARYAVARTH_TOKENS
              value: /secret/tokens
            # The probes have a port of their own, so they do not compete with clients.
            - name: ARYAVARTH_PROBE_LISTEN
              value: 0.0.0.0:8090
            # Clients get other pods before this one stops.
            - name: ARYAVARTH_SHUTDOWN_DELAY_MS
              value: 5s
          ports:
            - name: http
              containerPort: 8080
            - name: peers
              containerPort: 7070
            - name: probes
              containerPort: 8090
          livenessProbe:
            httpGet:
              path: /livez
              port: probes
            periodSeconds: 10
            timeoutSeconds: 5
          # With full disks the pods stay in the Service, so that clients can read and delete.
          readinessProbe:
            httpGet:
              path: /readyz?reads
              port: probes
            periodSeconds: 5
            timeoutSeconds: 5
          resources:
            requests:
              cpu: 100m
              memory: 256Mi
            # 256 MiB hold about 2.7 million keys of 30 bytes. Further keys get 507.
            # Before you limit an existing store, see docs/operate/OPERATIONS.md, "Memory".
            # limits: {memory: 256Mi}
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities:
              drop: [ALL]
          volumeMounts:
            - name: data
              mountPath: /data
            - name: secret
              mountPath: /secret
              readOnly: true
            - name: tmp
              mountPath: /tmp
      volumes:
        # For the temporary files of commands such as undo.
        - name: tmp
          emptyDir: {}
        - name: secret
          secret:
            secretName: aryavarth
            defaultMode: 0440
  volumeClaimTemplates:
    - metadata:
        name: data
      spec:
        accessModes: [ReadWriteOnce]
        resources:
          requests:
            storage: 10Gi
