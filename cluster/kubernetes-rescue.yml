# For the section "On Kubernetes" of Runbooks.md, which has the commands. Do not apply the whole file.
#
# A pod that mounts one volume at /data and runs no node. The image has no shell, so BusyBox is copied in.
apiVersion: v1
kind: Pod
metadata:
  name: rescue
  labels: {rescue: pod}
spec:
  restartPolicy: Never
  enableServiceLinks: false
  automountServiceAccountToken: false
  terminationGracePeriodSeconds: 1
  securityContext:
    runAsNonRoot: true
    runAsUser: 65532
    fsGroup: 65532
    fsGroupChangePolicy: OnRootMismatch
    seccompProfile: {type: RuntimeDefault}
  initContainers:
    - name: tools
      # This variant is linked statically, so it runs in any image.
      image: busybox:1.37-musl
      command: [cp, /bin/busybox, /tools/busybox]
      securityContext: &confined
        allowPrivilegeEscalation: false
        readOnlyRootFilesystem: true
        capabilities:
          drop: [ALL]
      volumeMounts:
        - {name: tools, mountPath: /tools}
  containers:
    - name: rescue
      image: localhost/dmcheck:latest
      imagePullPolicy: IfNotPresent
      command: [busybox, sleep, "86400"]
      env:
        - {name: PATH, value: "/tools:/usr/bin"}
      securityContext: *confined
      volumeMounts:
        - {name: data, mountPath: /data}
        - {name: tools, mountPath: /tools}
        - {name: scratch, mountPath: /tmp}
  volumes:
    - name: data
      persistentVolumeClaim: {claimName: unset}
    - name: tools
      emptyDir: {}
    - name: scratch
      emptyDir: {}
---
# An empty volume to restore into, which the pod dmcheck-0 then uses. Give it the size that kubernetes.yml asks for.
apiVersion: v1
kind: PersistentVolumeClaim
metadata:
  name: data-dmcheck-0
  labels: {app: dmcheck, rescue: volume}
spec:
  accessModes: [ReadWriteOnce]
  resources:
    requests: {storage: 10Gi}
