// Submits the forms with valid input. The last scenario fails for one that is neither submitted nor listed there.
import assert from 'node:assert/strict'
import { execFileSync, spawnSync } from 'node:child_process'
import { readdirSync, readFileSync, writeFileSync } from 'node:fs'
import { after } from 'node:test'
import { act, browser, button, confirm, field, saved, scenario, see, submit, typeName, visit } from './browser.mjs'
import {
  addFactor,
  admin,
  allProved,
  createUser,
  eventually,
  issue,
  logIn,
  populate,
  startReceiver,
  tenant,
} from './system.mjs'

after(() => browser.close())

const ada = await createUser('ada', 'administrator', 'system')
const screens = await populate('Billing')
const receiver = await startReceiver()
await allProved()
await (await logIn(ada)).context().close() // a second session, to end
const page = await logIn(ada)

const accepted = []
page.on('response', (response) => {
  const { pathname, search } = new URL(response.url())
  if (response.ok() && !search.includes('planOnly'))
    accepted.push(`${response.request().method().toLowerCase()} ${pathname}`)
})

const openssl = (line) => execFileSync('openssl', line.split(' '), { cwd: process.env.CSM_TEMP, stdio: 'pipe' })
const read = (name) => readFileSync(`${process.env.CSM_TEMP}/${name}`)
const asCA =
  '-sha384 -addext basicConstraints=critical,CA:TRUE -addext keyUsage=critical,keyCertSign,cRLSign,digitalSignature'
for (const name of ['old', 'corp'])
  openssl(
    `req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-384 -nodes -days 3650 -subj /CN=${name} -keyout ${name}.key -out ${name}.pem ${asCA}`,
  )

const Reason = 'change 4711'
const row = (text) => page.getByRole('row').filter({ hasText: text })
const section = (name) => page.getByRole('region', { name, exact: true })
const follow = (name) => () => page.getByRole('main').getByRole('link', { name, exact: true }).first().click()
const hook = { Type: 'webhook', URL: receiver.url, Signing: 'a'.repeat(32) }

/** Each step is a button's label with its fields and the part of the page that has it, or a function. */
function forms(path, ...steps) {
  scenario(`the forms of ${path}`, async () => {
    await page.keyboard.press('Escape')
    await visit(page, path.startsWith('/') ? path : `/${tenant}/${path}`)
    for (const step of steps) await (Array.isArray(step) ? submit(step[2] ?? page, step[0], step[1]) : step())
  })
}

/** A real agent asks to join with a certificate of the CA corp, for which no rule exists. */
async function askToJoin(node) {
  const folder = process.env.CSM_TEMP
  openssl(
    `req -x509 -CA corp.pem -CAkey corp.key -newkey ec -pkeyopt ec_paramgen_curve:P-384 -nodes -subj /CN=${node} -keyout n.key -out n.crt -addext basicConstraints=CA:FALSE -addext subjectAltName=IP:127.0.0.1`,
  )
  writeFileSync(`${folder}/n.pem`, Buffer.concat(['n.key', 'n.crt', 'corp.pem'].map(read)), { mode: 0o600 })
  writeFileSync(
    `${folder}/cassandra.yaml`,
    `cluster_name: asks
listen_address: 127.0.0.1
client_encryption_options:
  enabled: true
  ssl_context_factory: {class_name: PEMBasedSslContextFactory}
  keystore: ${folder}/n.pem
`,
  )
  const { agentAddresses, caPin } = await admin('system')
  const flags = `--controllers ${agentAddresses} --pin ${caPin} --cluster asks --node ${node} --method possession --timeout 5s`
  const files = ['--config', `${folder}/${node}.yaml`, '--cassandra', `${folder}/cassandra.yaml`]
  const { status, stderr } = spawnSync(`${process.env.CSM_PROGRAMS}/csm-agent`, ['join', ...flags.split(' '), ...files])
  assert.equal(status, 5, `${stderr}`)
}

forms(
  'authorities',
  ['Create an authority', { Name: 'next' }],
  ['Import', { Name: 'old', Certificates: read('old.pem'), 'Private key': read('old.key') }],
  async () => {
    const request = await saved(page, () => submit(page, 'Make a request', { Name: 'corp' }))
    const answer = openssl(`req -x509 -in ${request} -CA corp.pem -CAkey corp.key -days 1000 ${asCA}`)
    await submit(page, 'Install the answer', { Name: 'corp', Certificates: Buffer.concat([answer, read('corp.pem')]) })
  },
)
forms('authorities', ['Let your CA sign for clients', { Name: 'desk', Root: read('old.pem') }])
forms('authorities/desk', ['Change the signer'], ['Use for a cluster', { Cluster: 'staging', Step: 'announce', Reason }])
forms('authorities/next', ['Download the root'], ['Renew'], ['Add an issuing CA', { Region: 'us-east' }], [
  'Retire',
  { Reason },
  row('us-east'),
])
forms(
  'clusters',
  ['Add a cluster', { Name: 'new', Authority: 'root' }],
  async () => {
    const hosts = { Admit: 'network', Networks: '10.0.1.0/24', 'Number of hosts': '3', 'The agent': 'observe' }
    const dialog = await act(page, 'Add nodes', hosts, 'Show the commands')
    await see(dialog, '0 of 3 hosts have joined')
    assert.match(await dialog.locator('pre').textContent(), /--cluster \S+\/clusters\/new --token -/)
    await button(dialog, 'Done').click()
  },
  ['Revoke', {}, section('Open join commands')],
  () => section('Open join commands').waitFor({ state: 'detached' }),
  ['Add nodes', { Nodes: 'a a.example', 'The agent': 'observe' }],
  follow('a Not joined'),
  ['Forget', { Reason }],
  ['Delete', { Reason }],
  () => admin(`${tenant}:freeze`, { reason: Reason }),
  () => see(row('staging'), 'Frozen'),
  ['Unfreeze', { Reason }],
)
forms(
  'clusters',
  ['Add a cluster', { Name: 'asks', Authority: 'root' }],
  () =>
    admin(`${tenant}/trustDomains/asks/anchors`, {
      pem: `${read('corp.pem')}`,
      owner: 'PKI',
      reason: Reason,
      expireTime: new Date(Date.now() + 86_400_000),
    }),
  () => askToJoin('stranger'),
  ['Deny', { Reason }],
  () => askToJoin('known'),
  ['Approve', { Reason }, row('known')],
)
forms(
  'clusters/asks/pushTargets',
  async () => {
    const { publicKey } = await admin(`${tenant}/clusters/asks/pushSettings:update`, { user: 'csm' })
    await admin(`${tenant}/clusters/asks/pushTargets`, {
      node: 'far',
      dns: ['far.example'],
      host: { address: `127.0.0.1:${receiver.port}`, keys: [/(ssh|ecdsa)-\S+ \S+/.exec(publicKey)[0]] },
    })
  },
  ['Push now'],
  ['Install agents'],
  ['Remove'],
)
forms(
  'clusters/prod',
  ['Freeze', { Reason }],
  ['Unfreeze', { Reason }],
  ['Plan a rollout', { Pause: '1h', Reason }],
  ['Pause', { Reason }],
  ['Resume', { Reason }],
  ['Abort', { Reason }],
  ['Plan a rollout', { Pause: '1h', Reason }],
  ['Roll back', { Reason }],
)
forms('clusters/prod/gateways/main', ['Delete'], () => visit(page, `/${tenant}/clusters/prod`), [
  'Create a gateway',
  { Host: 'cql.example.com' },
])
forms(
  'applications',
  ['Register an application', { Name: 'shop' }],
  ['Edit', { Description: 'The shop' }],
  ['Request a certificate'],
  ['Download with the key'],
  ['Download'],
  ['Revoke'],
  () => visit(page, `/${tenant}/applications/shop`),
  ['Delete'],
)
forms('certificates', ['Add to revocation list', { Issuer: 'old/root', Serial: '0x5f3a9c' }])
forms('certificates?scope=inventory', ['Import', { Name: 'partner', Certificates: read('corp.pem') }])
forms(
  'scans',
  ['Allow a range', { Range: '127.0.0.1/32' }],
  ['Create a scan', { Name: 'own', Ranges: '127.0.0.1', Ports: `${receiver.port}` }],
  follow('own'),
  ['Run'],
  ['Delete'],
  ['Remove'],
)
forms(
  'acmeDirectories',
  ['Create a directory', { Name: 'apps', Authority: 'root', Domains: '*.example.com' }],
  follow('apps'),
  ['Edit', { Networks: '127.0.0.1/32', Challenges: 'tls-alpn-01', 'Port of tls': '8443' }],
  () => see(page, '8443'),
  ['Create a key'],
  ['Delete', {}, section('Keys')],
  ['Delete'],
)
forms(
  'trustRules',
  ['Edit', { Audience: 'other' }],
  ['Delete'],
  ['Create a trust rule', { Name: 'ci', Issuer: 'https://ci.invalid', Claims: 'sub=main' }],
)
forms(
  'roles',
  ['New role', { Name: 'night', Permissions: 'node:get' }],
  ['Edit', { Permissions: 'node:renew' }],
  ['Delete'],
)
forms(
  'channels',
  ['Edit destinations', { Destinations: `127.0.0.1:${receiver.port}` }],
  ['Add a channel', { Name: 'team', ...hook }],
  ['Edit', { Sends: 'high' }],
  ['Test'],
  ['Send again', { Since: '1h' }],
  ['Delete'],
  ['Add a channel', { Name: 'all', ...hook }, section('Channels of the system')],
  ['Edit', { URL: `${receiver.url}new`, Signing: hook.Signing }],
  () => admin(`${tenant}/channels`, { id: 'pager', type: 'pagerduty', url: receiver.url, secret: hook.Signing }),
  ['Resolve', { 'Alert key': '0'.repeat(16) }],
  ['Add a silence', { Name: 'work', Resource: 'prod', Reason }],
  ['End'],
  ['Add a silence', { Name: 'work', Resource: 'system', Reason }, section('Silences of the system')],
)
forms('assessment', ['Assess now'], async () => {
  await eventually(async () => (await admin(`${tenant}/assessment`)).time) // the form has only started a job
  const { profiles } = await admin(`${tenant}/assessment`)
  const { id, controls } = profiles.find(({ controls }) => controls.some(({ manual }) => manual))
  await page.goto(`/${tenant}/assessment?control=${id}:${controls.find(({ manual }) => manual).id}`)
  // These dialogs open above that of the control.
  for (const label of ['Attest', 'Withdraw']) {
    await button(page, label).click()
    const form = page.locator('[role=dialog] form')
    if (label === 'Attest') await field(form, 'Evidence').fill('ticket 7')
    await button(form, label).click()
    await form.waitFor({ state: 'detached' })
  }
})
forms('findings', ['Assign all', { Owner: 'erin' }], ['Accept all', { Reason }], ['Reopen all'])
forms(
  'reports',
  ['Run'],
  ['Download'],
  ['Schedule', { Name: 'weekly' }],
  ['Delete', {}, section('Schedules')],
  ['Save', { Name: 'mine' }],
  ['Delete', {}, row('mine')],
)
forms(
  screens.find((path) => path.includes('/approvals/')),
  ['Approve'],
  async () => {
    await issue('other', { template: 'short-lived' }).catch(() => {}) // it waits for approval
    await visit(page, `/${(await admin(`${tenant}/approvals?filter=state=pending`)).items[0].name}`)
  },
  ['Deny', { Reason }],
)
forms('approvals', ['Edit', { Templates: 'server', Reason }])
forms('applications/billing', async () => {
  const dialog = await act(page, 'Request a certificate', { Template: 'server' }, 'Show the plan', 'Ask for approval')
  await dialog.getByRole('link', { name: 'Follow the approval' }).click()
}, ['Withdraw'])
forms('/system/backups', ['Back up now'], ['Verify'])
forms(
  '/system/users',
  ['Add a member', { Group: 'dbas', User: 'ada' }],
  ['Remove a member', { Member: { index: 1 } }],
  ['Invite a person', { 'User name': 'ivy', Role: 'viewer' }],
  ['Add a user', { 'User name': 'tom' }],
  ['Grant a role'],
  ['Revoke'],
  ['Grant system-wide'],
  () => admin('system/users/tom/apiKeys', { label: 'script' }),
  ['Revoke the key'],
  ['Revoke'],
  ['Link accounts', { Other: 'ivy' }],
  ['Create a login link'],
  ['End sessions'],
  ['Disable'],
  ['Enable'],
  ['Delete'],
)
forms(
  '/tenants',
  ['New tenant', { Name: 'acme' }],
  ['Quota', { Clusters: '3' }, row('acme')],
  ['Suspend', { Reason }, row('acme')],
  ['Resume', { Reason }],
  ['Suspend', { Reason }, row('acme')],
  ['Delete', { Reason }, row('acme')],
  () => admin('system:freeze', { reason: Reason }),
  ['Unfreeze', { Reason }],
)
forms('/tenants/payments/residency', ['Set regions', { Regions: 'eu-west', Reason }], ['Unbind', { Reason }])
forms(
  'clusters/staging',
  ['Rotate the CA', { 'New authority': 'next', Pause: '1s', Reason }],
  ['Pause', { Reason }],
  ['Resume', { Reason }],
  // The plan of a rollback changes with the phase.
  () => eventually(async () => (await admin(`${tenant}/trustDomains/staging/rotations`)).items[0].phase === 'reissued'),
  ['Roll back', { Reason }],
  () => eventually(() => row('Rolled back').count()),
)
forms(
  'clusters/staging/nodes/n00004',
  async () => {
    // The node changes just before Save, so the page still has the old ETag. That is no conflict.
    await act(page, 'Edit the names', { Addresses: 'n4.example' })
    await admin(`${tenant}/clusters/staging/nodes/n00004:suspend`, { reason: Reason })
    await admin(`${tenant}/clusters/staging/nodes/n00004:resume`, { reason: Reason })
    await confirm(page)
  },
  ['Renew'],
  async () => {
    const dialog = await act(page, 'Freeze', { Reason }, 'Show the plan')
    await button(dialog, 'Freeze').waitFor()
    await typeName(dialog)
    const node = `${tenant}/clusters/staging/nodes/n00004`
    const { names } = await admin(node)
    await admin(`${node}:setNames`, { ips: names.ips, dns: [...(names.dns ?? []), 'late.example'] })
    await button(dialog, 'Freeze').click()
    await see(dialog, 'Something has changed since this plan was made')
    await confirm(page)
  },
  ['Unfreeze', { Reason }],
  ['Suspend', { Reason }],
  ['Resume', { Reason }],
  ['Join again', { 'The agent': 'manage' }],
  ['Replace', { Addresses: 'n5.example', 'The agent': 'manage', Reason }],
)
forms('clusters/prod/nodes/n00003', ['Remove', { Reason }], ['Forget', { Reason }])
forms('rules', ['New template', { Name: 'mine', Reason }], () => visit(page, `/${tenant}/rules`), [
  'New policy',
  { Name: 'mine', Reason },
])
forms(
  '/account',
  async () => {
    // These changes need a recent login.
    await page.goto(`/login#link=${(await admin(`${ada.name}:createLoginLink`, {})).token}`)
    await page.waitForURL(/\/tenants\//)
    await page.goto('/account')
  },
  ['New API key', { Name: 'script' }],
  ['Delete'],
  ['End'],
  () => addFactor(page),
  ['New recovery codes'],
  ['Remove'],
  () => act(page, 'Log out everywhere', {}, 'Log out everywhere'),
  () => see(page, 'Log in to CSM'),
)

const elsewhere = {
  'operator.mjs': `onboardCluster planRetireRotation retireRotation planSecureMigration secureMigration setMigrationLogins
    planMigration startMigration pauseMigration abortMigration setUpDatabase checkDatabase connectDatabase
    disconnectDatabase observeDatabaseUsage proposeDatabaseRoles keepProtections lowerProtections proveProtections
    repairProtections takeOverMigration acceptPort withdrawPort setDatabaseLogins changeDatabaseLogins`,
  'database.mjs': `planDatabase applyDatabase createAccessRequest revokeAccessRequest createAccessReview decideAccessReview
    closeAccessReview createBundle downloadBundle renewBundle linkBundle revokeBundle createDatabaseRole updateDatabaseRole
    deleteDatabaseRole`,
  'migration.mjs': 'resumeMigration backMigration',
  'failures.mjs': `resumeRemediation closeFinding remediateFinding cancelJob retryJob forgetScanResults skipTenantChannel
    deleteAcmeAccount resumeRestore unlockUser resetMfaUser deleteHolder`,
  'journeys.mjs': 'updateBackupSettings',
  'only as a command, in controller/cmd/csm/commands': `dismissReopenings testSigner answerOrders retryOrders
    confirmDatabaseLogins`,
  'not forms': 'testPolicy testTemplate createPersonalLogin',
}

scenario('no form is left out', () => {
  const sources = '../../../controller/web/src/features'
  const files = readdirSync(sources, { recursive: true }).filter((name) => name.endsWith('.tsx'))
  const used = new Set(files.flatMap((name) => readFileSync(`${sources}/${name}`, 'utf8').match(/(?<=\bapi\.)\w+/g)))
  const known = Object.values(elsewhere).join(' ').split(/\s+/)
  const missed = []
  let path, method
  for (const line of readFileSync('../../../protocol/rest/openapi.yaml', 'utf8').split('\n')) {
    path = /^ {2}(\/\S+):$/.exec(line)?.[1].replace(/{\w+}/g, '[^/:]+') ?? path
    method = /^ {4}(get|put|post|patch|delete):$/.exec(line)?.[1] ?? method
    const id = /^ {6}operationId: (\w+)/.exec(line)?.[1]
    if (method === 'get' || !used.has(id)) continue
    used.delete(id)
    if (!known.includes(id) && !accepted.some((request) => request.match(`^${method} ${path}$`))) missed.push(id)
  }
  assert.ok(!used.has('createCluster'), 'the OpenAPI document was not understood')
  assert.ok(missed.length === 0, `not submitted: ${missed.join(' ')}`)
})
