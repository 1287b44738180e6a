// Runs each program on both releases, on a node and through a client.
import { checkouts, only, say, start } from "../trial.ts";
import type { Role } from "./behavior.ts";
import { judge, type Results } from "./judge.ts";
import { readManual } from "./manual.ts";
import type * as Program from "./program.ts";

const manual = readManual(checkouts.last);
const program = new URL("program.ts", import.meta.url);
const roles: Role[] = ["node", "client"];

await using stack = new AsyncDisposableStack();
const pairs = await Promise.all(
  roles.map(async (role) => ({
    role,
    last: stack.use(await start<typeof Program>("last", program, role)),
    today: stack.use(await start<typeof Program>("today", program, role)),
  })),
);

const behaviors = (await pairs[0]!.today.call("list")).filter(([title]) => title.includes(only));
if (behaviors.length === 0) throw new Error(`No program's title contains "${only}".`);

for (const [title, behavior] of behaviors) {
  const results = await Promise.all(
    pairs.map(async ({ role, last, today }): Promise<Results> => {
      const [before, now] = await Promise.all(
        [last, today].map((release) => release.call("run", title, role)),
      );
      return { role, before, now };
    }),
  );
  const { kind, lines } = judge(behavior, results, manual);
  say(`${kind.padEnd(9)}${title}`);
  for (const line of lines) say(`           ${line}`);
  if (kind === "FAIL") process.exitCode = 1;
}
