// Warnings that concern the process, and no single node.
import { printable } from "./printable.ts";

/** Receives a warning's text, and its name, such as `CoterieSlowDiskWarning`. */
export type WarningListener = (text: string, name: string) => void;

/** All copies of this package in one thread share the list. */
const listenersKey: unique symbol = Symbol.for("coterie.warningListeners");
const shared = globalThis as { [listenersKey]?: { readonly listener: WarningListener }[] };

/** Emits a process warning, or passes it to the latest listener of `divertWarnings`. A browser prints it to its console. */
export function emitWarning(warning: string | Error, name = "CoterieWarning"): void {
  const isText = typeof warning === "string";
  const latest = shared[listenersKey]?.at(-1);
  const { process, console } = globalThis;
  if (latest) latest.listener(isText ? warning : warning.message, isText ? name : warning.name);
  else if (typeof process?.emitWarning !== "function") console.warn(warning);
  else if (isText) process.emitWarning(printable(warning, "message"), name);
  else process.emitWarning(warning);
}

/** Passes the warnings of `emitWarning` to a listener, which must not throw. Returns a function that ends this. */
export function divertWarnings(listener: WarningListener): () => void {
  const entry = { listener };
  shared[listenersKey] = [...(shared[listenersKey] ?? []), entry];
  return () => {
    shared[listenersKey] = shared[listenersKey]!.filter((other) => other !== entry);
  };
}
