import test from "ava";
import { Command } from "commander";
import { guardRepeatedFlags } from "../src/command-line/exact-arguments.ts";
import { gatewayCommands } from "../src/command-line/gateway.ts";
import { keyCommands } from "../src/command-line/keys.ts";
import { serveCommand } from "../src/command-line/serve.ts";

function optionsOf(path, flags) {
  const program = new Command();
  for (const add of [serveCommand, gatewayCommands, keyCommands, guardRepeatedFlags]) add(program);
  const command = path.reduce((outer, name) => outer.commands.find((one) => one.name() === name), program);
  command.parseOptions(flags.split(" "));
  return command.opts();
}

test("a repeated flag is collected or refused", (t) => {
  t.like(optionsOf(["jobs", "add"], "--tags a --tags b --tags a --id 1 --id 1"), { tags: "a,b,a", id: "1" });
  t.throws(() => optionsOf(["jobs", "add"], "--delay 1h --delay 1s"), {
    message: /--delay is given more than once/,
  });
  t.throws(() => optionsOf(["serve"], "--voters 3 --voters 5"), { message: /--voters is given more/ });
  t.throws(() => optionsOf(["jobs", "add"], "--url a:1 --url b:1"), { message: /--url is given more/ });
  t.like(optionsOf(["txn"], "--if a=1 --if b=2 --put a=x --put b=y --delete c --delete d"), {
    if: { a: 1, b: 2 },
    put: { a: "x", b: "y" },
    delete: ["c", "d"],
  });
  t.deepEqual(optionsOf(["tokens", "create"], "--scope a --scope b").scope, ["a", "b"]);
});
