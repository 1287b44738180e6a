// A job that a step has added belongs to its run.
import type { MessageInfo } from "@coterie/queue";
import type { TextCell } from "../panel.ts";
import { type Address, defaultPrefix, nameText, runLink, typeText } from "./inspection.ts";

/** Reads a stored address. Any program may have written it. */
export function ownerIn(value: unknown): Address | undefined {
  const { prefix = defaultPrefix, type, id: name } = (value ?? {}) as Record<string, unknown>;
  if (typeof prefix !== "string" || typeof type !== "string" || typeof name !== "string") return undefined;
  return { prefix: prefix.toWellFormed(), type, name };
}

export const ownerOf = ({ body }: Pick<MessageInfo, "body">): Address | undefined =>
  typeof body === "object" && body !== null && "input" in body && "run" in body
    ? ownerIn(body.run)
    : undefined;

export const runCell = (run: Address): TextCell => ({
  text: `${typeText(run)} ${nameText(run)}`,
  link: runLink(run),
});
