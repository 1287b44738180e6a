import { values } from "@coterie/state-machine";
import { type Body, bytesOf } from "../core/body.ts";

/** What warnings and errors call a message. */
export type Noun = "job" | "message";

const bodies = values<unknown>();

/** The body of a job has an `input`. Reading a body throws if it cannot be decoded. */
export function nounOf(message: { readonly body?: unknown }): Noun {
  try {
    return Object.hasOwn(message.body ?? {}, "input") ? "job" : "message";
  } catch {
    return "message";
  }
}

export function nounOfStored(stored: Body): Noun {
  return nounOf({
    get body() {
      return bodies.decode(bytesOf(stored));
    },
  });
}

export const capitalized = (noun: Noun): string => (noun === "job" ? "Job" : "Message");
