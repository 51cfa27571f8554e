// An OIDC provider for tests. Usage: node server.js SETTINGS.json
// It accepts every password, and reads the users from settings.users at each request.
import { readFileSync } from 'node:fs';
import { createServer } from 'node:https';
import Provider from 'oidc-provider';

const readJSON = (path) => JSON.parse(readFileSync(path, 'utf8'));
const settings = readJSON(process.argv[2]);

const provider = new Provider(settings.issuer, {
  clients: [{
    client_id: settings.clientID,
    client_secret: settings.clientSecret,
    redirect_uris: settings.redirects,
    grant_types: ['authorization_code', 'refresh_token', 'urn:ietf:params:oauth:grant-type:device_code'],
  }],
  claims: { openid: ['sub'], profile: ['preferred_username'], groups: ['groups'] },
  features: { deviceFlow: { enabled: true } },
  pkce: { required: () => true },
  rotateRefreshToken: true,
  findAccount(_, name) {
    const groups = readJSON(settings.users)[name];
    return groups && { accountId: name, claims: () => ({ sub: name, preferred_username: name, groups }) };
  },
});

const { hostname, port } = new URL(settings.issuer);
createServer({ cert: readFileSync(settings.cert), key: readFileSync(settings.key) }, provider.callback()).listen(port, hostname);
