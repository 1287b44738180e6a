import { readdirSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import test from "ava";
import { RingWorld, stabilizeIntervalMs } from "../../simulation/ring-world.ts";

// Known ways in which rings broke, as text: a command, then `----` and the ring after it.
// To rewrite the files after an intended change: REWRITE=1 pnpm exec ava test/chord/golden.cases.ts

const folder = join(import.meta.dirname, "../golden");

/** `ring BITS R PLACE...`, `join PLACE [THROUGH]`, `fail PLACE`, `run PERIODS`, `find PLACE FROM`. */
class Scenario {
  #world: RingWorld | undefined;

  do(line: string): string {
    const [command, ...words] = line.split(" ");
    const [first, second, ...places] = words.map(Number) as [number, number, ...number[]];
    if (command === "ring") {
      this.#world = new RingWorld({ seed: 1, bits: first, successors: second, places });
      return String(this.#world);
    }
    const world = this.#world!;
    if (command === "join") world.join(first, second === undefined ? undefined : [second]);
    else if (command === "fail") return world.fail(first) ? "failed" : "the assumption forbids it";
    else if (command === "run") {
      world.run(world.now + first * stabilizeIntervalMs);
      return `${world}${world.isIdeal ? "\nideal" : ""}`;
    } else if (command === "find") return this.#find(first, second);
    else throw new Error(`no command: ${line}`);
    return "ok";
  }

  #find(id: number, from: number): string {
    const world = this.#world!;
    world.told.length = 0;
    world.find(id, from);
    world.run(world.now + stabilizeIntervalMs);
    const found = world.told.find(({ by, effect }) => by === from && effect.type === "found")?.effect;
    if (found?.type !== "found") return "no answer yet";
    const path = found.path.map((one) => one.id).join(" ");
    return `asked ${path}: ${found.owners.map((one) => one.id).join(" ") || "no node left to ask"}`;
  }
}

for (const name of readdirSync(folder))
  test(name.replace(".txt", "").replaceAll("-", " "), (t) => {
    const file = join(folder, name);
    const expected = readFileSync(file, "utf8");
    const scenario = new Scenario();
    const actual = expected
      .trimEnd()
      .split("\n\n")
      .map((block) => {
        const script = block.split("\n----")[0]!;
        const said = script
          .split("\n")
          .filter((line) => !line.startsWith("#"))
          .map((line) => scenario.do(line));
        return said.length === 0 ? script : `${script}\n----\n${said.at(-1)}`;
      })
      .join("\n\n");
    if (process.env.REWRITE) writeFileSync(file, `${actual}\n`);
    else t.is(`${actual}\n`, expected);
    t.pass();
  });
