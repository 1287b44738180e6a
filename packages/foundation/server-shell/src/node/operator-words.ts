import type { Host } from "@coterie/host";

/** The protocols' warnings name functions and options. This makes them name what the operator of `command` can do instead. */
export function warnInOperatorWords(host: Host, command: string): void {
  const warn = host.warn.bind(host);
  host.warn = (text, fields) =>
    warn(
      text
        .replace(/call adoptFolder( \(.*?\))?/g, `run "${command} adopt"`)
        .replace(/recoverQuorum \(.*?\)/g, `"${command} recover"`)
        .replace("pass needsAllFounders", "set needsAllFounders")
        .replace("needsAllFounders: false", "COTERIE_BEGIN_WITH_MAJORITY=true"),
      fields,
    );
}
