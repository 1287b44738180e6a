import { execFile, spawnSync } from "node:child_process";
import { readFileSync, realpathSync } from "node:fs";
import { dirname, join, relative } from "node:path";
import { fileURLToPath } from "node:url";
import { promisify } from "node:util";
import { realStateDisk } from "@coterie/service-kit/internal/disk";
import { World } from "@coterie/simulation";
import { fileDisk } from "@coterie/storage";
import { needs, temporaryFolder } from "@coterie/test-support";
import test from "ava";
import { diskSteps } from "./disk-steps.ts";

/** The steps on simulated disks, each with its events, such as `write PATH` and `sync PATH`. */
async function simulatedSteps(t) {
  const world = new World({ seed: 1, nodes: 1, machines: { stateFiles: {} }, start: (host) => host });
  t.teardown(() => world[Symbol.dispose]());
  return world.call("n1", async (host) => {
    const { platter } = host.disk.machine;
    const [steps, events] = [[], []];
    const kinds = { write: "write", truncate: "write", sync: "sync", syncFolder: "sync" };
    for (const [method, kind] of Object.entries(kinds)) {
      const original = platter[method].bind(platter);
      platter[method] = (...given) => {
        // An empty file stands for SQLite's rollback journal.
        if (method !== "sync" || given[0].live.length > 0) events.push(`${kind} ${given.at(-1)}`);
        return original(...given);
      };
    }
    for await (const [name, result] of diskSteps(host, ""))
      steps.push({ name, result, events: events.splice(0) });
    return steps;
  });
}

/** The events of each step on real disks. Only the kernel sees the syncs of SQLite and of other threads. */
async function realEvents(t) {
  const [root, trace] = [realpathSync(temporaryFolder(t)), join(temporaryFolder(t), "trace")];
  await promisify(execFile)(
    "strace",
    [
      ...["-f", "-y", "-z", "-o", trace, "-e", "trace=/^(p?write|ftruncate|f(data)?sync|mkdir)"],
      // A sync that is not awaited then ends after its step.
      ...["-e", "inject=fsync,fdatasync:delay_enter=5000"],
      // The trace would not show what goes through io_uring.
      ...["-E", "UV_USE_IO_URING=0", process.execPath, "--conditions=@coterie/source"],
      ...[fileURLToPath(new URL("../programs/traced-disks.ts", import.meta.url)), root],
    ],
    { timeout: 120_000 },
  );
  const steps = [[]];
  for (const line of readFileSync(trace, "utf8").split("\n")) {
    const [, kind, path] =
      /(mkdir)\w*\(.*?"(.*?)"/.exec(line) ?? /(sync|write|truncate)\w*\(\d+<(.*?)>/.exec(line) ?? [];
    if (line.includes('"step\\n"')) steps.push([]);
    else if (path?.startsWith(root)) {
      const changed = relative(root, kind === "mkdir" ? dirname(path) : path);
      steps.at(-1).push(`${kind === "truncate" ? "write" : kind} ${changed}`);
    }
  }
  return steps.slice(0, -1);
}

const pathsOf = (events, kind) =>
  events.filter((one) => one.startsWith(kind)).map((one) => one.split(" ")[1]);
const endsSynced = (events, path) => events.findLast((one) => one.endsWith(` ${path}`)) === `sync ${path}`;

// Windows cannot replace an open file.
test.runIf(process.platform !== "win32")(
  "real and simulated disks give the same results [slow]",
  async (t) => {
    const root = temporaryFolder(t);
    const real = await Array.fromAsync(diskSteps({ disk: fileDisk(root), stateDisk: realStateDisk }, root));
    t.deepEqual(
      real.map(([name, result]) => JSON.stringify([name, result])),
      (await simulatedSteps(t)).map(({ name, result }) => JSON.stringify([name, result])),
    );
  },
);

const withTrace = needs("strace", spawnSync("strace", ["-z", "true"]).status === 0, test);

withTrace("real disks sync all that simulated disks make durable [slow]", async (t) => {
  const [simulated, real] = [await simulatedSteps(t), await realEvents(t)];
  t.is(real.length, simulated.length);
  t.true(simulated.flatMap(({ events }) => pathsOf(events, "sync")).length > 30);
  for (const [i, { name, events }] of simulated.entries()) {
    const synced = pathsOf(events, "sync");
    // A simulated folder is durable at once.
    const durable = [...synced.filter((path) => endsSynced(events, path)), ...pathsOf(real[i], "mkdir")];
    const lacking = [
      ...synced.filter((path) => !real[i].includes(`sync ${path}`)),
      ...durable.filter((path) => !endsSynced(real[i], path)),
    ];
    t.deepEqual(lacking, [], `${name}: ${real[i].join(", ")}`);
  }
});
