import { once } from "node:events";
import { printable } from "@coterie/options/internal";

let name = "coterie-server";

/** The command as the user has called it. */
export const commandName = (): string => name;

export function setCommandName(called: string): void {
  name = called;
}

/** Escapes control characters, except line feeds and tabs. JSON keeps its meaning. */
export const say = (text: string): void => console.log(printable(text, "lines"));

/** Prints a result as text or as JSON. */
export function sayResult(json: boolean | undefined, result: unknown, text: string): void {
  say(json ? JSON.stringify(result) : text);
}

/** Prints a remark to standard error, so that it does not mix with the result. */
export const note = (text: string): void => console.error(`${name}: ${printable(text, "message")}`);

/** Exits when the output's reader, such as `head`, has closed the pipe. That is not an error. */
function endWithReader(error: NodeJS.ErrnoException): void {
  if (error.code !== "EPIPE") throw error;
  process.exit();
}

const ignore = (): void => {};

/** Decides what happens if the output cannot be written. A command whose output is only a log must go on. */
export function onOutputFailure(reaction: "end" | "go on"): void {
  for (const output of [process.stdout, process.stderr])
    output
      .off("error", endWithReader)
      .off("error", ignore)
      .on("error", reaction === "end" ? endWithReader : ignore);
}

/** The exit code that shells report for a process ended by Ctrl-C. */
export const interruptedCode = 130;
const sameInterruptMs = 500;

/** Resolves when the signal is aborted. */
export async function aborted(signal: AbortSignal): Promise<void> {
  if (!signal.aborted) await once(signal, "abort");
}

/**
 * Aborts on Ctrl-C or SIGTERM; a second Ctrl-C exits at once. A terminal sends Ctrl-C to all of its processes. A supervised
 * node ignores it, because the supervisor stops the node. A launcher may forward the same Ctrl-C, which must not count twice.
 * The signals in `others` abort too, and never end the process.
 */
export function interrupted(others: readonly NodeJS.Signals[] = []): AbortSignal {
  const controller = new AbortController();
  const supervised = process.send !== undefined;
  let first = 0;
  process.on("SIGINT", () => {
    if (supervised) return;
    if (first === 0) first = performance.now();
    else if (performance.now() - first > sameInterruptMs) process.exit(interruptedCode);
    controller.abort();
  });
  process.once("SIGTERM", () => controller.abort());
  for (const name of others) process.on(name, () => controller.abort());
  return controller.signal;
}
