jmxAuth: {username: own-default, password: before}
jmxCredentials:
  second: {username: own-second, password: before}
  shop: {username: before, password: before}
cassandra:
  type: basic
  compression: none
  contactPoints: [{host: "@HOST@", port: @PORT@}]
  loadBalancingPolicy: {type: default, localDataCenter: dc1}
  authProvider: {type: plain-text, username: before, password: before}
  ssl: {type: default, hostValidation: false, trustStorePath: old/trust.jks, trustStorePassword: before,
    keyStorePath: old/trust.jks, keyStorePassword: before}
