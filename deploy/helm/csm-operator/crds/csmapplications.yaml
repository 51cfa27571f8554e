apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata:
  name: csmapplications.cassandra-security-manager.github.io
spec:
  group: cassandra-security-manager.github.io
  scope: Namespaced
  names: {kind: CSMApplication, plural: csmapplications, categories: [csm]}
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
          description: An application in CSM, with the name of this object.
          type: object
          required: [spec]
          properties:
            spec:
              type: object
              required: [authority]
              properties:
                authority: {type: string, maxLength: 63, pattern: "^[a-z0-9]([a-z0-9._-]*[a-z0-9])?$", description: CA that signs its certificates.}
                owners:
                  description: "Subjects, such as user:alice."
                  type: array
                  maxItems: 32
                  x-kubernetes-list-type: set
                  items: {type: string, maxLength: 256, pattern: "^[a-z]+:"}
                dns:
                  description: DNS names of its certificates, which also carry its SPIFFE ID. A wildcard needs a template that allows it.
                  type: array
                  maxItems: 64
                  x-kubernetes-list-type: set
                  items: {type: string, maxLength: 253, pattern: "^([*][.])?[a-z0-9]([a-z0-9.-]*[a-z0-9])?$"}
                ips:
                  description: IP addresses of its certificates.
                  type: array
                  maxItems: 16
                  x-kubernetes-list-type: set
                  items: {type: string, maxLength: 45, pattern: "^[0-9a-f.:]+$"}
                template: {type: string, maxLength: 63, pattern: "^[a-z0-9]([a-z0-9._-]*[a-z0-9])?$", description: "application (the default), server, or a template of the tenant."}
                validity: {type: string, maxLength: 32, pattern: "^([0-9]+[smhd])+$", description: "Lifetime of a certificate, such as 7d."}
                secretName: {type: string, maxLength: 253, pattern: "^[a-z0-9]([a-z0-9.-]*[a-z0-9])?$", description: Secret for a key and certificate. Without it none is issued.}
                keystores: {type: boolean, description: "Also write keystore.p12, truststore.p12 and keystore-password."}
                reaperKeystores: {type: boolean, description: "Also write keystore.jks and truststore.jks, as Reaper reads them for the management API."}
            status:
              type: object
              properties:
                resource: {type: string, description: Full name in CSM.}
                expireTime: {type: string, format: date-time}
                renewTime: {type: string, format: date-time}
                conditions: {type: array, items: {type: object, x-kubernetes-preserve-unknown-fields: true}}
