import type { ParticipantHost } from "./participant.ts";

const warned: WeakMap<ParticipantHost, Set<string>> = new WeakMap();

/** Warns once for each host and subject. Subjects must not depend on a transaction's data, because they are kept. */
export function warnOnce(
  host: ParticipantHost | undefined,
  message: string,
  subject: string = message,
): void {
  if (host === undefined || warned.get(host)?.has(subject)) return;
  warned.set(host, (warned.get(host) ?? new Set<string>()).add(subject));
  host.warn(message);
}
