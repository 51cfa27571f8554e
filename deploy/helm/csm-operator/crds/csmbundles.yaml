apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata:
  name: csmbundles.cassandra-security-manager.github.io
spec:
  group: cassandra-security-manager.github.io
  scope: Namespaced
  names: {kind: CSMBundle, plural: csmbundles, categories: [csm]}
  versions:
    - name: v1alpha1
      served: true
      storage: true
      subresources: {status: {}}
      additionalPrinterColumns:
        - {name: Ready, type: string, jsonPath: ".status.conditions[0].status"}
        - {name: Expires, type: string, jsonPath: .status.expireTime}
        - {name: Message, type: string, jsonPath: ".status.conditions[0].message"}
      schema:
        openAPIV3Schema:
          description: A Secure Connect Bundle of an application. Deleting this object revokes it.
          type: object
          required: [spec]
          properties:
            spec:
              type: object
              required: [application, cluster, secretName]
              x-kubernetes-validations:
                - {rule: self == oldSelf, message: a bundle cannot be changed; create another CSMBundle}
              properties:
                application: {type: string, maxLength: 63, pattern: "^[a-z0-9]([a-z0-9._-]*[a-z0-9])?$", description: Name of the application in CSM.}
                cluster: {type: string, maxLength: 63, pattern: "^[a-z0-9]([a-z0-9._-]*[a-z0-9])?$", description: Name of the cluster in CSM.}
                keyspace: {type: string, maxLength: 48}
                datacenter: {type: string, maxLength: 128}
                validity: {type: string, maxLength: 32, pattern: "^([0-9]+[smhd])+$", description: "Lifetime of a version, such as 7d."}
                secretName: {type: string, maxLength: 253, pattern: "^[a-z0-9]([a-z0-9.-]*[a-z0-9])?$", description: Secret for the bundle.}
            status:
              type: object
              properties:
                resource: {type: string, description: Full name in CSM.}
                expireTime: {type: string, format: date-time}
                renewTime: {type: string, format: date-time}
                conditions: {type: array, items: {type: object, x-kubernetes-preserve-unknown-fields: true}}
