import { spawnSync } from "node:child_process";
import { needs } from "@coterie/test-support";
import test, { type ExecutionContext } from "ava";
import { completion, type Shell } from "../../../../packages/servers/server/src/commands/completion.ts";
import { program } from "../../src/main.ts";

const withShell = (shell: Shell) => needs(shell, spawnSync(shell, ["--version"]).status === 0, test);

/** The output of a shell that runs the completion script and then these lines. */
function inShell(
  t: ExecutionContext,
  shell: Shell,
  [option, before]: readonly [option: string, before: string],
  lines: string,
): string {
  const script = [before, completion(shell, program), lines].join("\n");
  const { stdout, stderr } = spawnSync(shell, [option, "-c", script], { encoding: "utf8" });
  t.is(stderr, "");
  return stdout;
}

withShell("bash")("bash completes commands, their options and the options' values", (t) => {
  const asked = [
    ["coterie", "st"],
    ["coterie", "put", "--if"],
    ["coterie", "start", "--consensus", "r"],
  ];
  const lines = asked.map(
    (words) =>
      `COMP_WORDS=(${words.join(" ")}); COMP_CWORD=${words.length - 1}; _coterie; echo "\${COMPREPLY[@]}"`,
  );
  const out = inShell(t, "bash", ["--norc", ""], lines.join("\n"));
  t.is(out, "status start\n--if-match\nraft\n");
});

withShell("fish")("fish completes the same", (t) => {
  const out = inShell(
    t,
    "fish",
    ["--no-config", ""],
    'complete -C "coterie st"; complete -C "coterie put --if"',
  );
  t.regex(out, /^start\t.*\nstatus\t.*\n--if-match\t/);
});

withShell("zsh")("zsh accepts the script", (t) => {
  const out = inShell(t, "zsh", ["-f", "autoload -U compinit && compinit -D -u"], 'echo "$_comps[coterie]"');
  t.is(out, "_coterie\n");
});
