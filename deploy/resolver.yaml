# An example of a resolver on Kubernetes. See docs/operating/resolver.md.
# The Secret wallet-resolver must have the keys ASSENT_SECURITY_SECRET and SPRING_DATASOURCE_PASSWORD.
apiVersion: apps/v1
kind: Deployment
metadata: {name: wallet-resolver}
spec:
  replicas: 2
  selector:
    matchLabels: {app: wallet-resolver}
  template:
    metadata:
      labels: {app: wallet-resolver}
    spec:
      enableServiceLinks: false
      automountServiceAccountToken: false
      # The process runs as the image's user, 10001, unless the platform assigns another one.
      securityContext:
        runAsNonRoot: true
        seccompProfile: {type: RuntimeDefault}
      volumes:
        - {name: tmp, emptyDir: {}}
      containers:
        - name: resolver
          image: registry.example.com/assent-resolver:0.1.0
          args:
            - --assent.participant.id=wallet
            # The service's client must name exactly this URL, because coordinators sign their messages for it.
            - --assent.participant.url=http://wallet-resolver:8090
            - --assent.coordinators=http://assent:8080
            - --spring.datasource.url=jdbc:postgresql://wallet-database:5432/wallet
            - --spring.datasource.username=wallet
          envFrom:
            - secretRef: {name: wallet-resolver}
          securityContext:
            readOnlyRootFilesystem: true
            allowPrivilegeEscalation: false
            capabilities: {drop: [ALL]}
          volumeMounts:
            - {name: tmp, mountPath: /tmp}
          resources:
            requests: {cpu: 250m, memory: 512Mi}
            limits: {memory: 512Mi}
          readinessProbe:
            httpGet: {path: /actuator/health/readiness, port: 8090}
          livenessProbe:
            httpGet: {path: /actuator/health/liveness, port: 8090}
            initialDelaySeconds: 60
---
apiVersion: v1
kind: Service
metadata: {name: wallet-resolver}
spec:
  selector: {app: wallet-resolver}
  ports:
    - port: 8090
