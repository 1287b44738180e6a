import test from "ava";
import { Command, Option } from "commander";
import { tidyVariables } from "../../../../packages/servers/server/src/command-line/variables.ts";
import { warnOfVariables } from "../../src/command-line/variables.ts";

const command = new Command();
for (const name of ["id", "seeds", "directory"])
  command.addOption(new Option(`--${name} <value>`).env(`COTERIE_${name.toUpperCase()}`));

test("variables lose their quotes and comments, except the folder, which has its own check", (t) => {
  const variables = { COTERIE_ID: '"n1" # first', COTERIE_DIRECTORY: '"/data"', OTHER: '"x"' };
  tidyVariables(command, variables);
  t.deepEqual(variables, { COTERIE_ID: "n1", COTERIE_DIRECTORY: '"/data"', OTHER: '"x"' });
});

test.serial("variables that a node does not read cause a warning", async (t) => {
  const warnings: string[] = [];
  const listener = ({ message }: Error): number => warnings.push(message);
  process.on("warning", listener);
  t.teardown(() => void process.off("warning", listener));
  warnOfVariables(command, { COTERIE_ID: "n1", COTERIE_SEED: "tcp://a:1", COTERIE_DATA: "/data" });
  await new Promise(setImmediate);
  t.regex(
    warnings.join(),
    /COTERIE_SEED\. Did you mean COTERIE_SEEDS\?.*COTERIE_DATA\. Use COTERIE_DIRECTORY/,
  );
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
