// The text of a job: what a search looks through, which errors count as equal, and how an error is shown.
import type { ErrorInfo, MessageInfo, MessageLife } from "@coterie/queue";
import { shortened } from "../format.ts";
import { inputOf } from "./messages.ts";

/** The words of a search. The punctuation of JSON separates words, so that a pasted part of an input matches. */
export function wordsOf(search: string): string[] {
  const text = search.trim().toLowerCase();
  const words = text.split(/[\s"'`,:{}[\]]+/).filter(Boolean);
  return words.length > 0 || text === "" ? words : [text];
}

/** All strings, numbers, dates and keys in a value. Binary data is left out. */
function textsOf(value: unknown): string[] {
  const texts: string[] = [];
  const seen = new Set<object>();
  for (const rest = [value]; rest.length > 0;) {
    const one = rest.pop();
    if (typeof one !== "object" || one === null) {
      if (one !== undefined) texts.push(String(one));
    } else if (one instanceof Date) texts.push(one.toJSON() ?? "");
    else if (!(seen.has(one) || ArrayBuffer.isView(one))) {
      seen.add(one);
      const parts = Symbol.iterator in one ? (one as Iterable<unknown>) : Object.entries(one).flat();
      for (const part of parts) rest.push(part);
    }
  }
  return texts;
}

/** Whether each word occurs in the job's name, tags, key, input or errors. */
export function hasWords(job: MessageLife, words: readonly string[]): boolean {
  if (words.length === 0) return true;
  const { queue, tags, key, reason, cause, attempts } = job;
  const errors = [reason, cause?.name, cause?.code, ...attempts.map((attempt) => attempt.reason)];
  const text = [queue, key, ...tags, ...errors, ...textsOf(inputOf(job))].join("\n").toLowerCase();
  return words.every((word) => text.includes(word));
}

/** An email address, a UUID, a long hexadecimal id, or a number that is longer than a status code. */
const varying =
  /[\w.+-]{1,64}@[\w-]+(?:\.[\w-]+)+|\b[\da-f]{8}(?:-[\da-f]{4}){3}-[\da-f]{12}\b|\b[\da-f]{16,}\b|\d{4,}/gi;

/** Jobs with the same pattern have equal errors. It is the error's first line, without the parts that name one job's data. */
export function patternOf({ reason = "" }: Pick<MessageLife, "reason">): string {
  const line = reason.trim().split(/[\r\n]/, 1)[0]!;
  // The pattern is a part of addresses and forms, which would change these characters.
  return shortened(line.replaceAll(varying, "…").replaceAll("\0", " ").toWellFormed(), 200) || "unknown";
}

/** The names in a row's id, which comes from the browser. */
export function namesIn(id: string): readonly string[] {
  try {
    return [JSON.parse(id)].flat().map(String);
  } catch {
    return [id];
  }
}

export const supersededText = "A later job has replaced this job.";

/** Why a failed job cannot be retried; undefined if it can. */
export function refusalOf(message: MessageInfo | undefined): string | undefined {
  if (message?.death?.isSuperseded) return supersededText;
  return message?.death?.isFinal ? "Its run has handled this failure. Retry the run instead." : undefined;
}

/** The error with its stack and its causes. */
export function stackOf({ name, message, code, stack = "", cause, errors = [] }: ErrorInfo): string {
  const head = `${name}: ${message}`;
  return [
    stack.includes(message) && stack !== "" ? stack : `${head}\n${stack}`.trim(),
    ...(code === undefined ? [] : [`Code: ${code}`]),
    ...errors.map((one, i) => `Error ${i + 1} of ${errors.length}: ${stackOf(one)}`),
    ...(cause === undefined ? [] : [`Caused by: ${stackOf(cause)}`]),
  ].join("\n\n");
}
