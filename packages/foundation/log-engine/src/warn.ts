import { emitWarning, type Host } from "@coterie/host";

/** For faults of the user's state machine, which must also show on a host without warnings, such as a simulated one. */
export function warnOfMachine(host: Pick<Host, "warn">, text: string): void {
  if (host.warn) host.warn(text);
  else emitWarning(text, "CoterieStateMachineWarning");
}
