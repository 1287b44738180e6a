// Saves the first example of each README unchanged, and runs it on the oldest supported Node.js without flags or fixtures.
import { spawn } from "node:child_process";
import { once } from "node:events";
import { existsSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { freePort, needs, until } from "@coterie/test-support";
import test, { type ExecutionContext } from "ava";
import { oldestNode } from "../../../release/packages.ts";
import { blocksOf, root } from "../src/blocks.ts";
import { oldestNodePath } from "../src/oldest-node.ts";
import { outputOf } from "../src/programs.ts";
import { createProject, runNode } from "../src/run.ts";
import { firstExampleOf, readmes } from "./readmes.ts";

const onOldestNode = needs(`Node.js ${oldestNode}`, existsSync(oldestNodePath), test.serial);
/** `npm run platforms` runs this on each runtime, including the oldest Node.js. */
const onAllPlatforms: readonly string[] = ["packages/services/cluster/README.md"];

const saysWhatToDelete = (page: string): boolean =>
  /\bdelete `data\b/i.test(readFileSync(join(root, page), "utf8"));

/** Runs `@coterie/server serve`, as the client's README asks. Resolves with its URL. */
async function startServer(t: ExecutionContext): Promise<string> {
  const address = `127.0.0.1:${await freePort()}`;
  const project = await createProject([]);
  const server = spawn(oldestNodePath, [join(root, "packages/servers/server/dist/main.bundle.js"), "serve"], {
    cwd: project.folder,
    env: { ...process.env, NODE_OPTIONS: undefined, COTERIE_HTTP: address },
    stdio: ["ignore", "ignore", "inherit"],
  });
  const closed = once(server, "close");
  t.teardown(async () => {
    server.kill("SIGKILL");
    await closed;
    await project[Symbol.asyncDispose]();
  });
  const url = `http://${address}`;
  await until(() => fetch(url, { method: "HEAD" }).catch(() => false));
  return url;
}

for (const page of readmes.filter((page) => !onAllPlatforms.includes(page)))
  onOldestNode(`the first example of ${page} runs on the oldest Node.js`, async (t: ExecutionContext) => {
    const example = firstExampleOf(blocksOf(page))!;
    const url = example.fixture === "client" ? await startServer(t) : undefined;
    await using project = await createProject([["example.mjs", example.code]]);
    const run = (output: readonly string[]): Promise<void> =>
      runNode(oldestNodePath, ["example.mjs"], {
        cwd: project.folder,
        env: { NODE_OPTIONS: undefined, NODE_COMPILE_CACHE: undefined, COTERIE_URL: url },
        output,
        timeoutMs: 60_000,
      });
    await t.notThrowsAsync(run(outputOf(example)));
    // The second run finds the data of the first, so it may print other values.
    if (!saysWhatToDelete(page))
      await t.notThrowsAsync(run([]), "make the example run twice, or say what to delete");
  });
