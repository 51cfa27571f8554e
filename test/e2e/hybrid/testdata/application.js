// Writes and reads a row by the client of the snippet above.
(async () => {
  const [name, value] = process.argv.slice(2);
  await client.execute('INSERT INTO clients.rows (client, value) VALUES (?, ?)', [name, value]);
  console.log('read', (await client.execute('SELECT value FROM clients.rows WHERE client = ?', [name])).first().value);
  await client.shutdown();
})().catch((e) => { console.error(e, e.innerErrors); process.exit(1); });
