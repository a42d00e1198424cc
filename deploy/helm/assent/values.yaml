# Required: image, allowedHosts, raft.certificate or raft.open, and one of clients, existingSecret and secret.
# docs/operating/cluster.md has complete examples.

# The image that the Dockerfile of the repository builds.
image:
  repository: ""
  tag: ""            # appVersion of the chart when empty
  pullPolicy: IfNotPresent
imagePullSecrets: []

# How many coordinators: 3 go on without one, 5 without two. It cannot be changed once the cluster runs.
nodes: 3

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

# Hosts that coordinators may call, the participants: names, patterns with *, or address ranges.
allowedHosts: []     # ["*.shop.svc.cluster.local"]

# Between coordinators. Whoever can write to their log can change it, so they know each other by certificates: the name
# of a Secret with tls.crt, tls.key and ca.crt, for *.<release>-nodes.<namespace>.svc.<clusterDomain>
raft:
  certificate: ""
  open: false        # true: without certificates; then networkPolicy alone keeps others away

# Lets only coordinators reach the port of their log. It needs a network plug-in that knows policies.
networkPolicy: true

# Further properties (docs/reference/configuration.md), with dotted or nested keys. They override those that the chart sets.
# Values are passed literally, except that $(POD) is replaced with the pod's name.
settings: {}         # {assent.log.retention: 48h}

# Additions to the coordinator's container and pod, in the format of the Kubernetes API.
extraEnv: []
extraVolumes: []
extraVolumeMounts: []

# OnDelete: "helm upgrade" restarts no pod. Run deploy/helm/rollout afterwards, which never stops a pod while another is down.
# RollingUpdate: Kubernetes restarts the pods, and may stop one while another is down. The cluster then loses its majority.
updateStrategy: OnDelete

storage:
  size: 10Gi
  className: ""      # the cluster's default when empty; fsync must mean what it says

resources:
  requests: {cpu: 500m, memory: 1Gi}
  limits: {memory: 1Gi}

# "required": each coordinator on a host of its own. "preferred", for trying things out, where there are fewer hosts.
antiAffinity: required
nodeSelector: {}
tolerations: []

clusterDomain: cluster.local
