// Runs the tests of kazoo, ZooKeeper's Python client, against servers of this package: by default one on Raft and three on Zab.
// Arguments such as `zab:1 raft:3` select others. The tests come with Debian's python3-kazoo. Failed tests run once more, because
// they depend on the timing of threads.
import { spawn, spawnSync } from "node:child_process";
import { once } from "node:events";
import { mkdtemp, rm } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { createRaft } from "@coterie/raft";
import { createZab } from "@coterie/zab";
import { Ensemble } from "../test/support/ensemble.ts";

const python = "/usr/bin/python3";
const modules = ["kazoo.tests", "pytest", "pytest_timeout", "objgraph"];

function isThere(): boolean {
  return spawnSync(python, ["-c", `import ${modules.join(", ")}`]).status === 0;
}

async function pytest(
  servers: readonly string[],
  folder: string,
  ...args: readonly string[]
): Promise<boolean> {
  const child = spawn(
    python,
    ["-m", "pytest", "-p", "running_servers", "-o", `cache_dir=${folder}`, "-c", "/dev/null", "--timeout=60"]
      .concat("-q", "--tb=short", "-W", "ignore", "--pyargs", "kazoo.tests")
      .concat(args),
    {
      cwd: folder,
      stdio: "inherit",
      env: {
        ...process.env,
        PYTHONPATH: import.meta.dirname,
        PYTHONDONTWRITEBYTECODE: "1",
        COTERIE_SERVERS: servers.join(),
      },
    },
  );
  const [code] = (await once(child, "exit")) as [number | null];
  return code === 0;
}

function configurationOf(count: number): string {
  const servers = Array.from(
    { length: count },
    (_, i) => `server.${i + 1}=127.0.0.1:1:1:participant;127.0.0.1:1`,
  );
  return [...servers, "version=0"].join("\n");
}

async function run(name: string, count: number): Promise<boolean> {
  const folder = await mkdtemp(join(tmpdir(), "coterie-kazoo-"));
  try {
    const protocol = name === "raft" ? { log: createRaft } : { log: createZab, epochs: true };
    const options = {
      ...protocol,
      tickMs: 2_000,
      words: ["*"],
      connectionsPerAddressMax: 0,
      // The tests change only observers, which this configuration does not check.
      reconfig: true,
      users: { jaasuser: "jaas_password" },
      superDigest: "super:D/InIHSb7yEEbrWz8b9l71RjZJU=",
      configuration: count === 1 ? "" : configurationOf(count),
    };
    await using ensemble = await Ensemble.start(count, options);
    console.log(`kazoo's tests on ${count} server${count > 1 ? "s" : ""}, replicated by ${name}`);
    return (
      (await pytest(ensemble.addresses, folder)) ||
      (await pytest(ensemble.addresses, folder, "--last-failed"))
    );
  } finally {
    await rm(folder, { recursive: true, force: true });
  }
}

if (!isThere())
  console.log(
    `Skipped: ${python} needs ${modules.join(", ")}. Install Debian's packages python3-kazoo, python3-pytest, python3-pytest-timeout and python3-objgraph. [needs kazoo]`,
  );
else {
  const wanted = process.argv.slice(2);
  for (const ensemble of wanted.length > 0 ? wanted : ["raft:1", "zab:3"]) {
    const [name, count] = ensemble.split(":");
    if (!(await run(name!, Number(count)))) process.exitCode = 1;
  }
}
// Threads that a test has left behind must not keep this process alive.
process.exit();
