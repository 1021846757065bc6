apiVersion: v1
kind: Service
metadata:
  name: my-service
spec:
  selector:
    role: myrole
  ports:
    - protocol: TCP
      port: 80
      targetPort: web
