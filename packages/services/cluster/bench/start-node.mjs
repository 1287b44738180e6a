// One process of the suites `start` and `deployed`. It imports a built package, and reports what that took. With `serve`, it also
// writes a key. It is JavaScript, because stripping types takes time.
const [name, serve] = process.argv.slice(2);
const processorMs = () => (process.cpuUsage().user + process.cpuUsage().system) / 1_000;

const before = processorMs();
const { openCluster } = await import(name);
const after = processorMs();
if (serve) {
  const cluster = await openCluster({ log: () => {} });
  await (await cluster.store()).put("started", "yes");
}
process.send({ importMs: after - before, processMs: after, servesMs: performance.now() });
process.on("disconnect", () => process.exit());
