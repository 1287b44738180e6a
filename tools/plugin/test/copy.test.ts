import { execFile, spawn } from "node:child_process";
import { once } from "node:events";
import { existsSync } from "node:fs";
import { cp } from "node:fs/promises";
import { join } from "node:path";
import { promisify } from "node:util";
import { eventually, freePortRange, needs, temporaryFolder } from "@coterie/test-support";
import test from "ava";
import { root as workspace } from "../../launch/projects.mjs";

const execute = promisify(execFile);
const protocols = ["transport", "clocks", "crdt", "gossip", "hashing", "shards", "commit", "raft", "paxos"];

/** Copies all files of the working tree that git does not ignore. */
async function copyWorkspace(to: string): Promise<void> {
  const listing = ["ls-files", "--cached", "--others", "--exclude-standard", "-z"];
  const { stdout } = await execute("git", listing, { cwd: workspace, maxBuffer: 1 << 26 });
  for (const file of new Set(stdout.split("\0").filter(Boolean)))
    await cp(join(workspace, file), join(to, file)).catch((error: NodeJS.ErrnoException) => {
      // Deleted in the working tree, but not in the index.
      if (error.code !== "ENOENT") throw error;
    });
}

/** Runs `npm start` until each node has printed its last protocol, and then presses Ctrl-C. Returns the output. */
async function startAndStop(cwd: string, env: NodeJS.ProcessEnv): Promise<string> {
  const FIRST_PORT = String(await freePortRange(3));
  const child = spawn("npm", ["start"], { cwd, env: { ...env, FIRST_PORT }, detached: true });
  let output = "";
  let hasEnded = false;
  for (const stream of [child.stdout, child.stderr])
    stream.setEncoding("utf8").on("data", (text) => (output += text));
  const closed = once(child, "close").then(() => (hasEnded = true));
  const isDone = (): boolean => hasEnded || new Set(output.match(/^n\d hashing: /gm)).size === 3;
  // After a timeout, the caller's assertions show the output.
  await eventually(isDone);
  if (!hasEnded) process.kill(-child.pid!, "SIGINT");
  await closed;
  return output;
}

// Takes minutes, so it has its own target: `npm run nx -- generated @coterie/plugin`.
const inCopy = needs("GENERATED=1", process.env.GENERATED, test);

inCopy(
  "in a copy of this workspace a generated package and a generated app pass the checks and their tests, and the app starts",
  async (t) => {
    t.timeout(900_000);
    const copy = temporaryFolder(t);
    await copyWorkspace(copy);
    // With the variables of nx and ava, which run this test, child processes would work on the original workspace.
    const inherited = Object.entries(process.env).filter(
      ([key]) => !/^(NX|AVA|npm|pnpm)_|^INIT_CWD$/.test(key),
    );
    const env = { ...Object.fromEntries(inherited), NX_DAEMON: "false", FORCE_COLOR: "0" };
    const run = async (command: string, ...args: string[]): Promise<void> => {
      try {
        await execute(command, args, { cwd: copy, env, maxBuffer: 1 << 26 });
      } catch (error) {
        const { stdout, stderr } = error as { stdout: string; stderr: string };
        throw new Error(`${command} ${args.join(" ")}\n${stdout}\n${stderr}`);
      }
    };
    await run("pnpm", "install", "--frozen-lockfile", "--prefer-offline");
    await run("pnpm", "exec", "nx", "g", "@coterie/plugin:package", "generated-example");
    await run("pnpm", "exec", "nx", "g", "@coterie/plugin:app", "generated-app", `--protocols=${protocols}`);
    const app = "apps/generated-app";
    await run(
      "pnpm",
      "exec",
      "biome",
      "check",
      "--error-on-warnings",
      "packages/protocols/generated-example",
      app,
      "apps/docs/src/menu.ts",
    );
    await run("pnpm", "exec", "node", "tools/ci/layers.ts");
    await run("pnpm", "exec", "node", "tools/ci/shape.ts");
    await run("pnpm", "exec", "node", "tools/ci/exports.ts");
    await run("pnpm", "exec", "node", "tools/ci/error-page.ts");
    await run("pnpm", "exec", "node", "--conditions=@coterie/source", "tools/ci/option-tables.ts");
    for (const check of [["tools/ci/links.ts"], ["tools/e2e/doc-examples/src/main.ts", "--source"]])
      await run("pnpm", "exec", "node", ...check, "packages/protocols/generated-example", app);
    await run(
      "pnpm",
      "exec",
      "nx",
      "run-many",
      "-t",
      "typecheck",
      "test",
      "-p",
      "@coterie/generated-example",
    );
    await run("pnpm", "--dir", "apps/docs", "exec", "ava");
    t.true(existsSync(join(copy, "packages/protocols/generated-example/dist/index.bundle.js")));

    await run("pnpm", "exec", "tsc", "-b", app);
    await run("pnpm", "--dir", app, "exec", "ava");
    const output = await startAndStop(join(copy, app), env);
    for (const id of ["n1", "n2", "n3"]) {
      for (const protocol of protocols) t.regex(output, new RegExp(`^${id} ${protocol}: `, "m"));
      t.true(output.includes(`${id} has stopped`), output);
    }
    t.true(output.includes("raft: the counter is 3"), output);
    t.notRegex(output, /Error/);
  },
);
