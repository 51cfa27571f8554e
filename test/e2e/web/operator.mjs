// An operator adds clusters of one real Cassandra each: "legacy" has another CA's certificate, and "shop" and "older" have no TLS.
import assert from 'node:assert/strict'
import { execFileSync, spawn } from 'node:child_process'
import { once } from 'node:events'
import { readFileSync, writeFileSync } from 'node:fs'
import { dirname } from 'node:path'
import { after } from 'node:test'
import { connect } from 'node:tls'
import { act, browser, button, confirm, field, fill, look, saved, scenario, see, submit, visit } from './browser.mjs'
import { query } from './cql.mjs'
import { admin, createUser, eventually, logIn, tenant } from './system.mjs'

const nodes = JSON.parse(process.env.CSM_NODES)
const agents = []
after(() => {
  for (const agent of agents) agent.kill()
  return browser.close()
})

const page = await logIn(await createUser('otto', 'operator', tenant))
const Reason = 'change 4711'
const restarts = { timeout: 300_000 }
const verdict = page.getByRole('region', { name: 'Verdict' })
const item = (list, hasText) => page.getByRole('list', { name: list }).getByRole('listitem').filter({ hasText })
const protection = (title) => item('Protections', title)
const port = (who) => item('Ports', who)

/** Runs the page's command as it is. The environment stands for the node's own /etc. */
function paste(command, cluster) {
  const env = {
    PATH: `${process.env.CSM_PROGRAMS}:${process.env.PATH}`,
    CSM_AGENT_CONFIG: `${nodes[cluster].Dir}/agent.yaml`,
    CASSANDRA_CONF: dirname(nodes[cluster].Config),
  }
  agents.push(spawn('sh', ['-c', `exec ${command}`], { env, stdio: ['ignore', 'inherit', 'inherit'] }))
}

async function addCluster(cluster, line, rights) {
  await visit(page, `/${tenant}/clusters`)
  await submit(page, 'Add a cluster', { Name: cluster })
  await see(page, 'Add every node')
  await look(page, 'cluster-empty')
  const dialog = await act(page, 'Add nodes', { Nodes: line, 'The agent may': rights }, 'Show the commands')
  const command = await dialog.locator('pre').textContent()
  await look(page, 'cluster-join')
  paste(command, cluster)
  await see(dialog, /^Joined$/)
  await button(dialog, 'Done').click()
}

scenario('legacy: an operator adopts a cluster, and a security officer confirms its new CA', async () => {
  await addCluster('legacy', 'n1 n1.legacy.example', 'manage')
  await submit(page, 'Add the names')
  await button(page, 'Adopt').waitFor()
  await look(page, 'cluster-adopt')
  const securing = await act(page, 'Secure', { Reason })
  await securing.locator('[type=submit]').click()
  await button(securing, 'Adopt the cluster').click()
  const adopting = page.getByRole('dialog', { name: 'Adopt legacy' })
  await see(adopting, 'Clients that pin or trust only the present certificates')
  await see(adopting, 'CSM does not wait for you')
  await field(adopting, 'Reason').fill(Reason)
  await look(page, 'cluster-adopt-first')
  await confirm(page, adopting)
  await see(page, 'A security officer or an administrator confirms')
  const officer = await logIn(await createUser('sam', 'security-officer', tenant))
  await visit(officer, `/${tenant}/clusters/legacy`)
  await officer.getByRole('link', { name: 'Clusters 1 waiting' }).waitFor()
  await submit(officer, 'Replace the certificates', { 'Pause between': '1s', Reason })
  await page.getByRole('img', { name: '1 of 1 nodes proved' }).waitFor(restarts)
  await button(officer, 'Finish the take-over').waitFor(restarts)
  await look(officer, 'cluster-takeover')
  await see(page, 'legacy is adopted')
  await (await act(page, 'Secure', { Reason })).locator('[type=submit]').click()
  await see(page.getByRole('dialog'), /^Pass 1/)
  await page.keyboard.press('Escape')
  await submit(officer, 'Finish the take-over', { Reason })
  await page.getByRole('table', { name: 'Recent changes' }).getByText('Take-over').first().waitFor(restarts)
  await officer.context().close()
})

scenario('legacy: the operator replaces its node, forgets it, and deletes the cluster', async () => {
  await visit(page, `/${tenant}/clusters/legacy/nodes/n1`)
  await look(page, 'node')
  const [command] = await submit(page, 'Replace', { Addresses: 'n2.legacy.example', 'The agent may': 'manage', Reason })
  assert.match(command, /--node n1 --mode manage --token - <<'EOF'\ncsmt_/)
  await see(page, 'n2.legacy.example')
  await see(page, 'its host is replaced')
  await submit(page, 'Forget', { Reason })
  await submit(page, 'Delete', { Reason })
  await see(page, 'No clusters yet')
})

let passwords

const savePasswords = async (dialog) => readFileSync(await saved(page, () => button(dialog, 'Save the file').click()))

async function giveBack(dialog, file) {
  await fill(dialog, { 'The saved file': file })
  await dialog.locator('form:valid').waitFor()
}

async function cannotSend(dialog) {
  await button(dialog, 'Send to the cluster').click()
  await dialog.locator('input[type=file]:invalid:focus').waitFor()
}

const createKeyspace = (name) =>
  `CREATE KEYSPACE ${name} WITH replication = {'class': 'SimpleStrategy', 'replication_factor': 1}`

scenario('shop: the operator secures a cluster', async () => {
  for (const name of ['cart', 'payroll']) await query({ host: nodes.shop.Address }, createKeyspace(name))
  await addCluster('shop', `n1 ${nodes.shop.Address}`, 'restart')
  await eventually(async () => !(await admin(`${tenant}/clusters/shop/migrations:planSecure`, {})).blockers?.length)
  await see(verdict, 'Open to anyone')
  await see(port('own host'), '9042') // the node listens on loopback
  await look(page, 'cluster-plain')
  await see(await act(page, 'Secure', { Watch: '0s', Reason }, 'Show the plan'), 'each restart is an outage')
  await look(page, 'secure-plan')
  await confirm(page)
  // This node has no Medusa, so the test adds what the plan would say of one.
  await page.route('**/migrations:planSecure', async (route) => {
    const plan = await admin(`${tenant}/clusters/shop/migrations:planSecure`, {})
    assert.ok(plan.secure.stages.some(({ name, state }) => name === 'superuser' && state === 'pending'))
    await route.fulfill({ json: { ...plan, secure: { ...plan.secure, applications: ['medusa'] } } })
  })
  await submit(page, 'Add the names') // its own connections come from 127.0.0.1
  await button(page, 'Set the passwords').waitFor(restarts)
  await page.getByRole('link', { name: 'Clusters 1 waiting' }).waitFor()
  await look(page, 'secure-waits')

  const { name } = (await admin(`${tenant}/clusters/shop/migrations`)).items[0]
  await admin(`${name}:takeOver`, { reason: 'night shift' })
  await submit(page, 'Take over', { Reason })

  const dialog = await act(page, 'Set the passwords', {})
  await see(dialog, 'CSM has found medusa')
  await page.unroute('**/migrations:planSecure')
  await fill(dialog, { 'Roles for': 'orders, reports', 'Their keyspaces': 'orders=cart' })
  await look(page, 'secure-roles')
  await button(dialog, 'Show the plan').click()
  passwords = await savePasswords(dialog)
  assert.deepEqual(
    JSON.parse(passwords).applications.map(({ role }) => role),
    ['medusa', 'orders', 'reports'],
  )
  await look(page, 'secure-passwords')
  await giveBack(dialog, passwords)
  await confirm(page)
  await button(page, 'Add an application').waitFor()
  await button(page, 'Confirm the passwords').waitFor(restarts)

  // The last request retires cassandra. A replaced password must come back from its file first.
  await act(page, 'Confirm the passwords', { 'Saved passwords': 'lost' }, 'Show the plan')
  const replacement = await savePasswords(dialog)
  await button(dialog, 'Back').click()
  await button(dialog, 'Show the plan').click()
  assert.deepEqual(await savePasswords(dialog), replacement)
  await cannotSend(dialog)
  await fill(dialog, { 'The saved file': passwords })
  await see(dialog, 'does not have the new passwords')
  await cannotSend(dialog)

  await button(dialog, 'Back').click()
  await fill(dialog, { 'Saved passwords': 'file', File: replacement })
  await button(dialog, 'Show the plan').click()
  await button(dialog, 'Send to the cluster').click()
  await see(dialog.getByRole('alert'), 'has another password than this file')

  await button(dialog, 'Back').click()
  await fill(dialog, { File: passwords })
  await confirm(page)
  await protection('No default password').getByText('On, tested').waitFor(restarts)
  await button(verdict, 'Connect an application').waitFor(restarts)
  await see(port('own host'), '9042')
  await see(page.getByRole('table', { name: 'Recent changes' }), 'Securing')
  await look(page, 'secure-done')
})

scenario('shop: the protections are lowered, kept, tried and repaired', async () => {
  await page.getByText('Change the protections').click()
  await submit(page, 'Lower', { 'Stop requiring': 'audit-log', Reason: 'test' })
  await submit(page, 'Keep the protections')
  await submit(page, 'Test now')
  await protection('Audit log').getByText('On, tested').waitFor(restarts)

  const file = nodes.shop.Config
  const weaken = () => writeFileSync(file, readFileSync(file, 'utf8').replace('CassandraAuthorizer', 'AllowAllAuthorizer'))

  // The agent leaves the file to a person after three repairs of its own.
  for (let repairs = 0; repairs < 3; repairs++) {
    weaken()
    await eventually(() => /^authorizer: CassandraAuthorizer/m.test(readFileSync(file, 'utf8')))
  }
  await see(page, /the agent has repaired it/)
  weaken()
  await see(verdict, /would weaken the node/)
  await look(page, 'settings-weakened')
  await submit(page, 'Repair the files')
  await page.getByText(/would weaken/).waitFor({ state: 'detached' })
})

scenario('shop: a port is accepted and withdrawn', async () => {
  const file = nodes.shop.Config.replace(/[^/]+$/, 'cassandra-env.sh')
  const script = readFileSync(file, { encoding: 'utf8', flag: 'a+' })
  writeFileSync(file, `JVM_OPTS="$JVM_OPTS -agentlib:jdwp=transport=dt_socket,server=y,address=*:5005"\n${script}`)
  await see(page, /port 5005 \(a Java debugger\) gives control/)
  await submit(page, 'Accept a port', { Port: '5005', Reason: 'behind a firewall' })
  await see(port('Anyone on the network'), 'accepted')
  await page.getByText(/^Still open/).click()
  await see(page, /accepted it: behind a firewall/)
  await submit(page, 'Withdraw a port', { Port: '5005' })
  writeFileSync(file, script)
  await page.getByText(/port 5005/).first().waitFor({ state: 'detached' })
})

scenario('shop: the operator changes the passwords, and Cassandra refuses the previous one', async () => {
  const previous = JSON.parse(passwords).superuser.password
  const dialog = await act(page, 'Change the passwords', { 'shop-passwords.json': passwords }, 'Show the plan')
  passwords = await savePasswords(dialog)
  await cannotSend(dialog)
  await giveBack(dialog, passwords)
  await confirm(page)

  await visit(page, `/${tenant}/clusters/shop/database`)
  await submit(page, 'Connect again', { Superuser: 'admin', Password: JSON.parse(passwords).superuser.password })
  await act(page, 'Connect again', { Superuser: 'admin', Password: previous }, 'Connect')
  await see(dialog, 'Cassandra refuses this password')
  await button(dialog, 'Cancel').click()
})

const mayUse = page.getByRole('region', { name: 'What it may use' })
const grant = (target) => mayUse.locator('div:has(> div > b)').filter({ has: page.getByText(target, { exact: true }) })

/** Logs in with the certificate of a bundle, and a password. */
let secured

scenario('shop: the operator widens and narrows the roles that securing has created', async () => {
  await visit(page, `/${tenant}/clusters/shop/databaseRoles/orders`)
  await grant('cart').waitFor()
  assert.equal(await grant('payroll').count(), 0)
  await submit(page, 'Grant access', { Keyspace: 'payroll', Permissions: 'SELECT' })
  await see(mayUse, 'payroll: SELECT')
  await grant('Functions of cart').waitFor()
  await look(page, 'role')
  await submit(grant('cart'), 'Take away')
  await grant('Functions of cart').waitFor({ state: 'detached' })

  await admin(`${tenant}/applications`, { id: 'reports' })
  await visit(page, `/${tenant}/applications/reports`)
  await see(mayUse, 'All keyspaces: CREATE')
  await look(page, 'application')
  await submit(grant('All keyspaces'), 'Take away')
  await submit(grant('payroll'), 'Take away')
  await grant('payroll').waitFor({ state: 'detached' })
  const { grants } = await admin(`${tenant}/clusters/shop/databaseRoles/reports`)
  assert.deepEqual([...new Set(grants.map(({ keyspace }) => keyspace))], ['cart'])
})

scenario('shop: a later keyspace needs no superuser’s password, and the file may renew itself', async () => {
  await submit(page, 'Create a bundle', { Cluster: 'shop' })
  await see(page, /^csm app refresh /)
  await look(page, 'bundle-renewal')
  const zip = await saved(page, () => submit(page, 'Download'))
  const [ca, cert, key] = ['ca.crt', 'cert', 'key'].map((name) => execFileSync('unzip', ['-p', zip, name]))
  secured = { host: nodes.shop.Address, ca, cert, key }
  await query(secured, createKeyspace('later'), JSON.parse(passwords).superuser)

  await admin(`${tenant}/applications`, { id: 'search', selfRenewal: false })
  await visit(page, `/${tenant}/applications/search`)
  await submit(page, 'Connect', { Keyspaces: 'later' })
  await see(page, 'The file may not renew itself')
  await submit(page, 'Allow self-renewal')
  await see(page, /^csm app refresh /)

  for (const { name } of (await admin(`${tenant}/bundles`)).items) {
    await visit(page, `/${name}`)
    await submit(page, 'Revoke')
  }
})

scenario('shop: an administrator replaces a lost passwords file', async () => {
  const administrator = await logIn(await createUser('ann', 'administrator', 'system'))
  await visit(administrator, `/${tenant}/clusters/shop`)
  await administrator.getByText('Change the protections').click()
  const dialog = await act(administrator, 'Replace a lost file', { Superuser: 'admin' }, 'Show the plan')
  const file = readFileSync(await saved(administrator, () => button(dialog, 'Save the file').click()))
  await giveBack(dialog, file)
  await look(administrator, 'lost-passwords')
  await confirm(administrator)
  await administrator.context().close()

  const statement = 'LIST ROLES'
  await query(secured, statement, JSON.parse(file).superuser)
  await assert.rejects(query(secured, statement, JSON.parse(passwords).superuser), /password are incorrect/)
})

scenario('shop: a certificate with the node’s address puts the cluster at risk, until it has the exception', async () => {
  await visit(page, `/${tenant}/applications`)
  await submit(page, 'Register an application', { Name: 'sidecar', 'IP addr': nodes.shop.Address, 'Names of': 'allowed' })
  await see(page.getByRole('region', { name: 'Registration' }), 'Names of nodesAllowed')
  const request = { authority: 'root', template: 'server', serverKey: 'P-384', ips: [nodes.shop.Address] }
  await admin(`${tenant}/certificates:issue`, request)
  await submit(page, 'Edit', { 'Names of': 'refused' })

  await visit(page, `/${tenant}/clusters/shop`)
  await see(verdict, 'the name of a node')
  await look(page, 'impostor')
  await visit(page, `/${tenant}/applications/sidecar`)
  await submit(page, 'Edit', { 'Names of': 'allowed' })
  await visit(page, `/${tenant}/clusters/shop`)
  await see(verdict, /^(Secured|Needs a look)$/) // an earlier scenario has left the notice of a repair
})

scenario('shop: the operator asks who can read a keyspace', async () => {
  await visit(page, `/${tenant}/clusters/shop/database`)
  await page.getByRole('link', { name: 'Who can get in' }).click()
  await see(page.getByRole('row').filter({ hasText: 'readers of the passwords file' }).first(), 'SUPERUSER')
  await page.getByLabel('Keyspace or table').fill('system_auth.roles')
  await page.getByRole('button', { name: 'Ask' }).click()
  await see(page, 'Who has SELECT on TABLE "system_auth"."roles"')
  await look(page, 'who')
  const saved = page.waitForEvent('download')
  await act(page, 'Report', {}, 'Report')
  assert.equal((await saved).suggestedFilename(), 'access.pdf')
})

scenario('shop: the operator manages roles', async () => {
  await visit(page, `/${tenant}/clusters/shop/database`)
  await submit(page, 'Check now')
  assert.match((await submit(page, 'Export'))[0], /medusa/)
  await submit(page, 'Apply roles', { 'Roles file': 'roles: [{name: billing}]' })
  await see(page.getByRole('row').filter({ hasText: 'billing' }), 'Active')
  await submit(page, 'Observe', { For: '1h' })
  await see(page, 'The observation ends')
  await look(page, 'database')
  await submit(page, 'Observe', { For: '0s' })
  await submit(page, 'Propose roles')
})

scenario('shop: a developer gets a bundle that the cluster accepts, although another CA exists', async () => {
  await admin(`${tenant}/authorities`, { id: 'next', regions: ['eu-west'] })
  const user = await createUser('dev', 'developer', tenant)
  await admin(`${tenant}/applications`, { id: 'billing', owners: [user.subject] })
  const developer = await logIn(user)
  await developer.getByRole('link', { name: 'billing' }).click()
  await submit(developer, 'Create a bundle', { Cluster: 'shop' })
  const zip = await saved(developer, () => submit(developer, 'Download'))
  await see(developer, `Cluster(["${nodes.shop.Address}"], port=9042`)
  await look(developer, 'bundle')

  const [ca, cert, key] = ['ca.crt', 'cert', 'key'].map((name) => execFileSync('unzip', ['-p', zip, name]))
  const socket = connect({ host: nodes.shop.Address, port: 9042, ca, cert, key })
  const [options, supported] = [5, 6] // opcodes of the CQL protocol
  socket.write(Buffer.from([4, 0, 0, 0, options, 0, 0, 0, 0]))
  const [answer] = await once(socket, 'data', { signal: AbortSignal.timeout(30_000) })
  socket.destroy()
  assert.equal(answer[4], supported)

  await visit(developer, `/${tenant}/applications/billing`)
  await submit(developer, 'Request a certificate')
  assert.match((await admin(new URL(developer.url()).pathname.slice(1))).issuer, /authorities\/root\//)
})

scenario('shop: the operator aborts a restart, and disconnects the database', async () => {
  await visit(page, `/${tenant}/bundles/billing-shop`)
  await submit(page, 'Revoke')
  await see(page, /^Revoked$/)
  await visit(page, `/${tenant}/clusters/shop`)
  await page.getByText('Change the protections').click()
  await submit(page, 'Migrate or restart', {
    Goal: 'restart',
    'Restart only': `${new Date(Date.now() + 2 * 86_400_000).toUTCString().slice(0, 3)} 01:00-05:00`,
    Reason,
  })
  await submit(page, 'Pause', { Reason })
  await submit(page, 'Abort', { Reason })
  await visit(page, `/${tenant}/clusters/shop/database`)
  await submit(page, 'Disconnect')
  await submit(page, 'Show the statements instead')
  await see(page, 'CREATE ROLE')
})

scenario('older: securing again adds what a cluster lacks, and the operator confirms an unknown login', async () => {
  const cluster = `${tenant}/clusters/older`
  await addCluster('older', `n1 ${nodes.older.Address} 127.0.0.1`, 'restart')
  await eventually(async () => !(await admin(`${cluster}/migrations:planSecure`, {})).blockers?.length)
  await submit(page, 'Secure', { Watch: '0s', 'Leave out': 'csm-superuser, chosen-access, client-certificates', Reason })
  await button(page, 'Set the passwords').waitFor(restarts)
  const dialog = await act(page, 'Set the passwords', { 'Roles for': 'orders' }, 'Show the plan')
  passwords = await savePasswords(dialog)
  await giveBack(dialog, passwords)
  await confirm(page)
  await button(page, 'Confirm the passwords').waitFor(restarts)
  await submit(page, 'Confirm the passwords', { File: passwords })
  await protection('No default password').getByText('On, tested').waitFor(restarts)

  const { superuser } = JSON.parse(passwords)
  const overTLS = { host: nodes.older.Address, ca: [], rejectUnauthorized: false }
  await query(overTLS, "CREATE ROLE reporting WITH LOGIN = true AND PASSWORD = 'by-hand'", superuser)

  await page.getByText('Change the protections').click()
  await look(page, 'older-lacks')
  await submit(page, 'Secure', { Watch: '0s', 'Leave out': 'client-certificates', Reason })
  await act(page, 'Set the passwords', { 'Present superuser': superuser.role, 'Its password': superuser.password })
  await look(page, 'older-passwords')
  await confirm(page)
  await button(page, 'Confirm the passwords').waitFor(restarts)
  await act(page, 'Confirm the passwords', {})
  await look(page, 'older-confirm')
  await confirm(page)

  await see(verdict, /reporting/)
  await look(page, 'older-unknown')
  await button(verdict, 'Open the database').click()
  const unknown = page.getByRole('region', { name: 'Unknown logins' })
  await see(unknown, 'reporting')
  await look(page, 'unknown-logins')
  await submit(unknown, 'Confirm')
  await unknown.waitFor({ state: 'detached' })
})
