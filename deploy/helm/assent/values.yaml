# Required: image, allowedHosts, one of clients, existingSecret and secret, and either raft.open or both certificates.
# docs/operating/kubernetes.md has complete examples.

# The image built from the repository's Dockerfile.
image:
  repository: ""
  tag: ""            # defaults to the chart's appVersion
  pullPolicy: IfNotPresent
imagePullSecrets: []

# The number of coordinators. Three tolerate one failure, and five tolerate two.
# To change it, set initialNodes. Before you lower it, run deploy/helm/scale-down.
nodes: 3

# The number of nodes with which the cluster was created. Leave it unset to create a cluster. Set it before you first
# change nodes, and keep it from then on. With this value, a pod without data always joins the running cluster.
initialNodes: null

# Creates the cluster from backups, which you copy into pod 0 while it waits. Requires empty volumes, and initialNodes equal
# to nodes. Set it back to false once all pods are ready. See "Restoring from backups" in docs/operating/kubernetes.md.
restore: false

# A secret of at least 32 characters that coordinators, participants and clients share. It grants every permission.
# Prefer existingSecret, the name of a Secret with the key "secret". Leave both empty to use roles only.
secret: ""
existingSecret: ""

# Services and operators with their own credentials and roles (docs/operating/security.md). Without a shared secret, one client must
# have the role NODE and an existingSecret. The coordinators use it to call each other.
clients: []
#  - name: bank-a
#    roles: [INITIATOR, PARTICIPANT]
#    participants: [bank-a]         # required with the role PARTICIPANT
#    existingSecret: bank-a-assent  # the Secret that holds the client's secret
#    key: secret                    # the key in that Secret; "secret" by default
#  - name: prometheus
#    roles: [VIEWER]
#    certificate: CN=prometheus     # the subject of a client certificate; requires tls.certificate

# Requires a second operator to confirm the manual resolution of a branch. Not possible with a shared secret.
twoPerson: false

# The properties below assent.security.jwt, for callers with tokens from an identity provider.
jwt: {}              # {issuer-uri: "https://login.example/realms/shop", audience: assent}

# Serves the REST API over TLS. The name of a Secret with tls.crt, tls.key and ca.crt. The certificate must cover
# *.<release>-nodes.<namespace>.svc.<clusterDomain> and the name under which clients call the Service <release>.
tls:
  certificate: ""

# The participant hosts that coordinators may call: names, patterns with *, or address ranges.
# A service with several instances is called at its pods' addresses, so include the range of the pod network.
allowedHosts: []     # ["*.shop.svc.cluster.local", 10.244.0.0/16]

# Mutual TLS for the replicated log, without which anyone who reaches the Raft port can change the log. The name of a
# Secret with tls.crt, tls.key and ca.crt. The certificate must cover *.<release>-nodes.<namespace>.svc.<clusterDomain>
raft:
  certificate: ""
  # Declares that the network is private. It permits the REST API without tls.certificate, and replication without
  # raft.certificate, which only networkPolicy then protects. A certificate that is set is still used.
  open: false

# Restricts the Raft port to the coordinators. Requires a network plugin that enforces network policies.
networkPolicy: true

# Further properties (docs/reference/configuration.md), with dotted or nested keys. They override those that the chart sets.
# Values are passed literally, except that $(POD) is replaced with the pod's name.
settings: {}         # {assent.log.retention: 48h}

# Additions to the coordinator's container and pod, in the format of the Kubernetes API.
extraEnv: []
extraVolumes: []
extraVolumeMounts: []
podLabels: {}
podAnnotations: {}

# The names of an existing PriorityClass and ServiceAccount. Coordinators never call Kubernetes, so no token is mounted.
priorityClassName: ""
serviceAccountName: ""

# The ID of the coordinator's user, of its group and of its volume's group. "auto" sets none of them, for a platform that
# assigns them itself, such as OpenShift.
runAsUser: 10001

# OnDelete: "helm upgrade" restarts no pod. Run deploy/helm/rollout afterwards, which never stops a pod while another is down.
# RollingUpdate: Kubernetes restarts the pods, and may stop one while another is down. The cluster then loses its majority.
updateStrategy: OnDelete

# Disk use grows with the transaction rate and the retention.
storage:
  size: 10Gi
  className: ""      # defaults to the cluster's default class; the volumes must honor fsync

# The image gives 40% of the limit to the heap, here 512 MiB, which suffices for any retention. The store takes up to about
# 200 MB outside the heap. If you increase assent.raft.store.cache-size, increase the limit too.
resources:
  requests: {cpu: 500m, memory: 1280Mi}
  limits: {memory: 1280Mi}

# "required" places each coordinator on a separate host. Use "preferred" for test clusters that have fewer hosts.
antiAffinity: required
# Spreads the pods over zones, and passes each pod's label topology.kubernetes.io/zone to assent.node.zone.
# Kubernetes 1.35 and later copy that label from the host. Without the label, the coordinator has no zone.
zones: false
# Applies if zones is true. "preferred" permits an uneven spread. "required" forbids it and needs Kubernetes 1.26 or later.
# With "required", a restarted pod can stay pending after a zone is added, because its volume cannot move.
zoneSpread: preferred
nodeSelector: {}
tolerations: []

clusterDomain: cluster.local
