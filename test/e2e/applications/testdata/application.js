// Writes and reads a row. The driver asks DNS for the gateway's name, so a server on loopback answers 127.0.0.1.
const server = require('node:dgram').createSocket('udp4');
server.on('message', (query, peer) => {
  const question = query.subarray(12, query.indexOf(0, 12) + 5);
  const header = Buffer.from([query[0], query[1], 0x81, 0x80, 0, 1, 0, 1, 0, 0, 0, 0]);
  const answer = Buffer.from([0xc0, 12, 0, 1, 0, 1, 0, 0, 0, 60, 0, 4, 127, 0, 0, 1]);
  server.send(Buffer.concat([header, question, answer]), peer.port, peer.address);
});
server.bind(0, '127.0.0.1', async () => {
  require('node:dns').setServers([`127.0.0.1:${server.address().port}`]);
  // SNIPPET
  await client.execute("INSERT INTO shop.orders (id) VALUES ('node')");
  console.log('read', (await client.execute("SELECT id FROM shop.orders WHERE id = 'node'")).first().id);
  await client.shutdown();
  server.close();
});
