import { temporaryFolder, until } from "@coterie/test-support";
import test from "ava";
import { pino } from "pino";
import { add, remove } from "../../../../packages/servers/server/src/commands/nodes/members.ts";
import { layOut } from "../../src/lab/supervisor/layout.ts";
import { program } from "../../src/main.ts";
import { startNode } from "../../src/node/node.ts";
import { consensus } from "../support/consensus.ts";

interface Answer {
  readonly holding: string;
  readonly token: number;
  readonly error?: { readonly code: string };
}

test.serial("a lock has one holder in the whole cluster, and goes to a waiting client [slow]", async (t) => {
  const directory = temporaryFolder(t);
  const layout = await layOut({ nodes: 4, cluster: "test", directory, port: 0, consensus });
  const [first, second, third, fourth] = layout.map((settings, i) => ({
    ...settings,
    voters: i < 3 ? ["n1", "n2", "n3"] : [],
  }));
  const said: string[] = [];
  const log = pino({ level: "info" }, { write: (line: string) => said.push(line) });
  const changed = (voters: readonly string[]) =>
    said.some((line) => line.includes('"group":"locks"') && line.includes(JSON.stringify(voters)));
  const urlOf = ({ http }: typeof fourth & {}) => `http://127.0.0.1:${http.port}`;
  const ask = async (node: typeof fourth, method: string, query: string): Promise<Answer> => {
    const answer = await fetch(`${urlOf(node!)}/locks/jobs/a%20b?${query}`, { method });
    return answer.status === 204 ? { holding: "", token: 0 } : await answer.json();
  };
  await using running = new AsyncDisposableStack();
  const one = await startNode(first!, log);
  for (const settings of [second, third]) running.use(await startNode(settings!, log));

  const held = await ask(first, "PUT", "timeoutMs=60000");
  t.true(held.token > 0);
  // Long enough for an answer on a busy machine.
  t.is((await ask(second, "PUT", "timeoutMs=1500")).error?.code, "LOCK_HELD");
  t.is((await ask(first, "PUT", `holding=${held.holding}`)).token, held.token);
  t.is((await ask(second, "PUT", `holding=${held.holding}`)).error?.code, "LOCK_LOST");

  // A waiting client gets the lock when its holder releases it.
  const waiting = ask(second, "PUT", "timeoutMs=60000");
  await ask(first, "DELETE", `holding=${held.holding}`);
  const next = await waiting;
  await one[Symbol.asyncDispose]();
  t.true(next.token > held.token);
  await ask(second, "DELETE", `holding=${next.holding}`);
  t.is((await ask(second, "DELETE", `holding=${next.holding}`)).error?.code, "LOCK_LOST");

  // The command line runs a program while it holds the lock, and exits with the program's code.
  const nodes = ["--nodes", [second, third].map((node) => urlOf(node!)).join()];
  const script = `process.exit(process.env.COTERIE_FENCING_TOKEN > ${next.token} ? 7 : 8)`;
  await program.parseAsync(["lock", "jobs/a b", ...nodes, "--", process.execPath, "-e", script], {
    from: "user",
  });
  t.is(process.exitCode, 7);
  process.exitCode = 0;

  // The locks' group follows the members of the keys' group.
  running.use(await startNode(fourth!, log));
  await add("n4", { nodes: [urlOf(second!)], address: fourth!.listen });
  await until(() => changed(["n1", "n2", "n3", "n4"]));
  await remove("n1", { nodes: [urlOf(second!)] });
  await until(() => changed(["n2", "n3", "n4"]));
  t.true((await ask(fourth, "PUT", "timeoutMs=60000")).token > next.token);
});
