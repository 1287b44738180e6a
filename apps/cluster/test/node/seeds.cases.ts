import { writeFile } from "node:fs/promises";
import { join } from "node:path";
import { StoreClient } from "@coterie/server/internal";
import { temporaryFolder, until } from "@coterie/test-support";
import test from "ava";
import { pino } from "pino";
import { layOut } from "../../src/lab/supervisor/layout.ts";
import { startNode } from "../../src/node/node.ts";

test.serial(
  "nodes find each other by a DNS name, and by a file that is written after their start [slow]",
  async (t) => {
    const directory = temporaryFolder(t);
    const [first, second, third] = await layOut({ nodes: 3, cluster: "test", directory, port: 0 });
    const file = join(directory, "seeds");
    const said: string[] = [];
    const log = pino({ level: "warn" }, { write: (line: string) => said.push(JSON.parse(line).msg) });
    await using running = new AsyncDisposableStack();
    running.use(await startNode({ ...first!, seeds: [`file:${file}`] }, log));
    const name = `dns://localhost:${new URL(first!.listen).port}`;
    running.use(await startNode({ ...second!, seeds: [name] }, log));
    running.use(await startNode({ ...third!, seeds: [`file:${file}`] }, log));
    await until(() => said.length >= 2);
    for (const line of said) t.regex(line, /^file:.*seeds has no addresses yet: ENOENT/);

    await writeFile(file, `# Where they are today.\n${third!.listen}\n${second!.listen}\n`);
    const client = new StoreClient([`http://127.0.0.1:${third!.http.port}`], { timeoutMs: 60_000 });
    await client.put("key", "value");
    for (let alive = 0; alive < 3;) {
      alive = (await client.members()).filter(({ state }) => state === "alive").length;
      await new Promise((resolve) => setTimeout(resolve, 20));
    }
    t.is(said.length, 2, "each seed is reported once");
  },
);
