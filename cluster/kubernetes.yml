# Three nodes and a daily backup, in any namespace. See that the lines "image:" name one that you can pull, and then:
#
#   dmcheck cluster-secret create --out cluster.secret --operator-token-out operator.token
#   kubectl create secret generic dmcheck --from-file=cluster.secret --from-file=operator.token
#   kubectl apply -f kubernetes.yml
#   kubectl exec dmcheck-0 -- dmcheck node list
#
# To grow, raise "replicas" and add the new pods to DMCHECK_JOIN. To shrink, run "dmcheck node remove" for the last pod first,
# and then delete its volume claim. That name returns only while the secret has a join.token (dmcheck join-token create).
# To recover, to restore or to fetch a backup, see "On Kubernetes" in Runbooks.md.
#
# Change the pods' template, such as the image, only while all pods are ready, and drain no machine until the rollout has ended.
# Before Kubernetes 1.37, a rollout stops a healthy pod even while another is down. With two of three down, the cluster does not serve.
apiVersion: v1
kind: ConfigMap
metadata:
  name: dmcheck
data:
  DMCHECK_JOIN: dmcheck-0.dmcheck-peers:7481,dmcheck-1.dmcheck-peers:7481,dmcheck-2.dmcheck-peers:7481
  DMCHECK_CLUSTER_SECRET_FILE: /etc/dmcheck/cluster.secret
  DMCHECK_JOIN_TOKEN_FILE: /etc/dmcheck/join.token
  DMCHECK_TOKEN_FILE: /etc/dmcheck/operator.token
---
# Gives each pod its name. Pods must find each other before any is ready.
apiVersion: v1
kind: Service
metadata:
  name: dmcheck-peers
spec:
  clusterIP: None
  publishNotReadyAddresses: true
  selector: {app: dmcheck}
  ports:
    - {name: https, port: 7480}
    - {name: peer, port: 7481}
    - {name: gossip, port: 7481, protocol: UDP}
---
# The ready nodes, for an ingress. Name that with --public-url and --trusted-proxy.
apiVersion: v1
kind: Service
metadata:
  name: dmcheck
spec:
  selector: {app: dmcheck}
  ports:
    - {name: https, port: 7480, appProtocol: https}
---
# Limits evictions, as by a drain. It does not limit a rollout.
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: dmcheck
spec:
  maxUnavailable: 1
  selector:
    matchLabels: {app: dmcheck}
---
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: dmcheck
spec:
  serviceName: dmcheck-peers
  replicas: 3
  # No pod is ready without the others.
  podManagementPolicy: Parallel
  # Time for a pod that has caught up to take its leaderships back, before the next one is updated.
  minReadySeconds: 10
  selector:
    matchLabels: {app: dmcheck}
  template:
    metadata:
      labels: {app: dmcheck}
    spec:
      # The variables of a service named dmcheck would begin with DMCHECK_, like the node's settings.
      enableServiceLinks: false
      automountServiceAccountToken: false
      terminationGracePeriodSeconds: 45
      securityContext:
        runAsNonRoot: true
        runAsUser: 65532
        fsGroup: 65532
        fsGroupChangePolicy: OnRootMismatch
        seccompProfile: {type: RuntimeDefault}
      topologySpreadConstraints:
        - maxSkew: 1
          topologyKey: kubernetes.io/hostname
          whenUnsatisfiable: DoNotSchedule
          # Otherwise a tainted control plane counts as a machine with no pod, and no other machine may take a second one.
          nodeTaintsPolicy: Honor
          labelSelector:
            matchLabels: {app: dmcheck}
        # The constraint above turns the scheduler's own spreading over zones off.
        - maxSkew: 1
          topologyKey: topology.kubernetes.io/zone
          # DoNotSchedule would exclude every machine that has no zone.
          whenUnsatisfiable: ScheduleAnyway
          labelSelector:
            matchLabels: {app: dmcheck}
      containers:
        - name: node
          image: localhost/dmcheck:latest
          imagePullPolicy: IfNotPresent
          args:
            - start
            - --expect=3
            - --operator-token-file=/etc/dmcheck/operator.token
            - --name=$(POD)
            - --advertise=$(POD).dmcheck-peers
            - --peer=0.0.0.0:7481
          envFrom:
            - configMapRef: {name: dmcheck}
          env:
            - name: POD
              valueFrom:
                fieldRef: {fieldPath: metadata.name}
            # Kubernetes 1.35 and later copy this label from the machine. Without it the value is empty, which means no zone.
            - name: DMCHECK_ZONE
              valueFrom:
                fieldRef: {fieldPath: "metadata.labels['topology.kubernetes.io/zone']"}
          ports:
            - {name: https, containerPort: 7480}
            - {name: peer, containerPort: 7481}
            - {name: gossip, containerPort: 7481, protocol: UDP}
          # A rollout waits here until the pod's own replicas have caught up and every shard has a leader, and so does the
          # next eviction. Copying replicas whole may take long, so it gets a day.
          startupProbe:
            httpGet: {path: "/startupz?ready=true", port: https, scheme: HTTPS}
            periodSeconds: 5
            timeoutSeconds: 5
            failureThreshold: 17280
          livenessProbe:
            httpGet: {path: /healthz, port: https, scheme: HTTPS}
            timeoutSeconds: 5
            failureThreshold: 6
          # One lost shard must not take every pod out of the service.
          readinessProbe:
            httpGet: {path: "/readyz?partial=true", port: https, scheme: HTTPS}
            periodSeconds: 5
            timeoutSeconds: 5
          resources:
            requests: {cpu: 250m, memory: 512Mi}
            limits: {memory: 1Gi}
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities:
              drop: [ALL]
          volumeMounts:
            - {name: data, mountPath: /data}
            - {name: secrets, mountPath: /etc/dmcheck, readOnly: true}
            - {name: scratch, mountPath: /tmp}
      volumes:
        - name: secrets
          secret: {secretName: dmcheck, defaultMode: 0440}
        - name: scratch
          emptyDir: {}
  volumeClaimTemplates:
    - metadata:
        name: data
      spec:
        accessModes: [ReadWriteOnce]
        resources:
          requests: {storage: 10Gi}
---
apiVersion: v1
kind: PersistentVolumeClaim
metadata:
  name: dmcheck-backups
spec:
  accessModes: [ReadWriteOnce]
  resources:
    # Seven kept backups and the one that is being written. With three nodes, each can be as large as a node's volume.
    requests: {storage: 80Gi}
---
apiVersion: batch/v1
kind: CronJob
metadata:
  name: dmcheck-backup
spec:
  schedule: 0 3 * * *
  concurrencyPolicy: Forbid
  jobTemplate:
    spec:
      backoffLimit: 3
      template:
        spec:
          restartPolicy: Never
          enableServiceLinks: false
          automountServiceAccountToken: false
          securityContext:
            runAsNonRoot: true
            runAsUser: 65532
            fsGroup: 65532
            fsGroupChangePolicy: OnRootMismatch
            seccompProfile: {type: RuntimeDefault}
          # The cluster makes its own authority, and a new one with each removal.
          initContainers:
            - name: authority
              image: localhost/dmcheck:latest
              imagePullPolicy: IfNotPresent
              args: [cluster-secret, authority, --out=/tmp/ca.pem]
              envFrom:
                - configMapRef: {name: dmcheck}
              securityContext: &confined
                allowPrivilegeEscalation: false
                readOnlyRootFilesystem: true
                capabilities:
                  drop: [ALL]
              volumeMounts:
                - {name: secrets, mountPath: /etc/dmcheck, readOnly: true}
                - {name: scratch, mountPath: /tmp}
          containers:
            - name: backup
              image: localhost/dmcheck:latest
              imagePullPolicy: IfNotPresent
              args:
                - backup
                - --out=/backups
                - --keep=7
                - --ca=/tmp/ca.pem
                - --url=https://dmcheck-0.dmcheck-peers:7480
                - --url=https://dmcheck-1.dmcheck-peers:7480
                - --url=https://dmcheck-2.dmcheck-peers:7480
              envFrom:
                - configMapRef: {name: dmcheck}
              securityContext: *confined
              volumeMounts:
                - {name: backups, mountPath: /backups}
                - {name: secrets, mountPath: /etc/dmcheck, readOnly: true}
                - {name: scratch, mountPath: /tmp}
          volumes:
            - name: backups
              persistentVolumeClaim: {claimName: dmcheck-backups}
            - name: secrets
              secret: {secretName: dmcheck, defaultMode: 0440}
            - name: scratch
              emptyDir: {}
