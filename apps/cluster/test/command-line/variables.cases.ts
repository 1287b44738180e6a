import test from "ava";
import { Command, Option } from "commander";
import { tidyVariables } from "../../../../packages/servers/server/src/command-line/variables.ts";
import { checkVariables } from "../../src/command-line/variables.ts";

const command = new Command();
for (const name of ["id", "seeds", "directory"])
  command.addOption(new Option(`--${name} <value>`).env(`COTERIE_${name.toUpperCase()}`));

test("variables lose their quotes and comments, except the folder, which has its own check", (t) => {
  const variables = { COTERIE_ID: '"n1" # first', COTERIE_DIRECTORY: '"/data"', OTHER: '"x"' };
  tidyVariables(command, variables);
  t.deepEqual(variables, { COTERIE_ID: "n1", COTERIE_DIRECTORY: '"/data"', OTHER: '"x"' });
});

test("a variable that a node does not read is refused, unless the setting that was meant is there", (t) => {
  for (const [name, message] of [
    ["COTERIE_SEED", /Did you mean COTERIE_SEEDS\?/],
    ["COTERIE_SECRET", /Use COTERIE_KEYS/],
    ["COTERIE_RESTORE", /run coterie restore/],
  ] as const)
    t.throws(() => checkVariables(command, { COTERIE_ID: "n1", [name]: "x" }), { message });
  t.notThrows(() => checkVariables(new Command().setOptionValue("keys", "/keys"), { COTERIE_SECRET: "x" }));
});

test("an empty variable counts as unset, also in a subcommand, and false turns no switch on", (t) => {
  const parent = new Command().addOption(new Option("--join [list]").env("JOIN"));
  parent.addOption(new Option("--no-locks").env("NO_LOCKS"));
  parent.command("add").addOption(new Option("--url <url>").env("URL"));
  for (const empty of ["", " ", '""']) {
    const variables = { URL: empty, JOIN: empty, NO_LOCKS: "false" };
    tidyVariables(parent, variables);
    t.deepEqual(variables, { JOIN: "" });
  }
});
