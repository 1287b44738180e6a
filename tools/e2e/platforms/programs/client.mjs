// A client from the package that the argument names. The process must exit although one client stays open.
import assert from "node:assert/strict";

const { openCluster } = await import(process.argv[2]);

const worker = await openCluster();
await (await worker.tasks()).work("shout", ({ input }) => input.toUpperCase());
const script = await openCluster();
assert.equal(await (await script.tasks()).run("shout", "hello"), "HELLO");
await worker.close();

await assert.rejects(openCluster({ token: "0a1b2c3d4e5f60718293a4b5c6d7e8f9" }), {
  name: "AccessDeniedError",
});
console.log("done");
