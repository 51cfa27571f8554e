@JS@
client.execute('SELECT id FROM shop.orders')
  .then((result) => console.log(...result.rows.map((row) => row.id)))
  .finally(() => client.shutdown());
