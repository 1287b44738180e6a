const assert = require("node:assert/strict");
const { openCluster } = require("@coterie/cluster");

openCluster({ inMemory: true }).then(async (cluster) => {
  const store = await cluster.store();
  await store.put("greeting", "hello");
  assert.equal((await store.get("greeting")).value, "hello");
  await cluster.close();
});
