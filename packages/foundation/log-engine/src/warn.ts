import { errorText, fieldsOfError, type Host } from "@coterie/node-kit";
import { emitWarning } from "@coterie/options";

/** Tells the operator why a group has stopped. `host.fail` is not enough, because it logs only the host's first failure. */
export function reportFailure(host: Pick<Host, "warn" | "info">, group: string, error: Error): void {
  const stopped = `Group "${group}" has stopped on this node.`;
  const text = `${stopped} ${error.name}: ${error.message}`;
  const cause = error.cause === undefined ? undefined : errorText(error.cause, "stack");
  // Only a host with a logger has `info`. Other hosts drop the fields.
  if (host.info) host.warn(text, { group, ...fieldsOfError(error), cause });
  else console.error(cause === undefined ? `${stopped} ${errorText(error, "stack")}` : `${text}\n${cause}`);
}

/** For faults of the user's state machine, which must also show on a host that prints no warnings, such as a simulated one. */
export function warnOfMachine(host: Pick<Host, "warn">, text: string): void {
  host.warn(text);
  if ("simulated" in host.warn) emitWarning(text, "CoterieStateMachineWarning");
}

const namedMax = 20;

/** A listener for a state machine's `watchFields`, which does not repeat its last warning. */
export function warnOfFields(
  host: Pick<Host, "warn">,
  group: string,
): (paths: readonly string[], areAdded: boolean) => void {
  let last: string | undefined;
  return (paths, areAdded) => {
    const more = paths.length > namedMax ? ` and ${paths.length - namedMax} more` : "";
    const names = paths.slice(0, namedMax).join(", ") + more;
    const text = areAdded
      ? `A restore has added these fields of initial to the state of group ${group}: ${names}. That is right for the new fields of a release. Keep a field out of initial if apply computes it from existing data, or if it differs between members.`
      : `A snapshot of group ${group} has no list of its fields, as when a class has written it, and lacks these fields of initial: ${names}. They stay absent, because a command may have deleted them. If one is new, let apply create it.`;
    if (text !== last) warnOfMachine(host, `${text} See docs/changing.md of @coterie/raft.`);
    last = text;
  };
}
