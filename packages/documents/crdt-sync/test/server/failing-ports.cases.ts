import { ok } from "node:assert/strict";
import { World } from "@coterie/simulation";
import { workAndRecover } from "@coterie/simulation/test/recovery";
import { failEveryCall } from "@coterie/test-support/failing-ports";
import test from "ava";
import { assemble } from "../support/servers.ts";

test.serial(
  "a server recovers or stops after any failed call of its disk or of onChange [slow]",
  async (t) => {
    const problems = await failEveryCall(async (ports) => {
      using world = new World({
        seed: "ports",
        nodes: 1,
        machines: { health: true },
        start(host) {
          ports.watch("disk", host.disk);
          return assemble(host, ports.watch("application", { async onChange() {} }));
        },
      });
      const stored = [];
      const work = async ({ read, write }, round) => {
        for (const [name, word] of stored) ok((await read(name)).includes(word), `${word} is lost`);
        for (const name of ["old", `new${round}`]) {
          await write(name, `word${round}`);
          stored.push([name, `word${round}`]);
        }
      };
      await workAndRecover(world, ports, work, 70_000);
    });
    t.deepEqual(problems, []);
  },
);
