import { readProperties } from "../../amqp/properties.ts";
import { deadLetter } from "../dead-letters.ts";
import { edited } from "../editing.ts";
import type { Operation } from "../entries.ts";
import type { Queue } from "../model.ts";
import type { Publish } from "../routing/routing.ts";
import type { State } from "../state.ts";

/** A content type without its parameters. */
export function plainType(contentType = ""): string {
  return contentType.split(";")[0]!.trim().toLowerCase();
}

/**
 * Returns the message in the queue's format. A message that could not be converted is dead-lettered with the reason, or
 * rejected if the queue has no dead-letter exchange. If the node did not know the queue's format yet, the message stays
 * unconverted.
 */
export function convertedFor(
  state: State,
  queue: Queue,
  message: Publish,
  { versions = [] }: Pick<Operation, "versions">,
): Publish | "dead" | "refused" {
  const { contentType, deadLetterExchange } = queue.settings;
  const version = versions.find((version) => version.contentType === contentType);
  if (version === undefined) return message;
  const known = readProperties(message.properties);
  if (version.body !== undefined) {
    const properties = edited(state.rules, message.properties, {
      contentType: version.contentType,
      contentEncoding: undefined,
      headers: [["x-original-content-type", known.contentType ?? ""]],
    });
    return { ...message, properties, body: version.body };
  }
  if (deadLetterExchange === undefined) return "refused";
  const properties = edited(state.rules, message.properties, { headers: [["x-problem", version.problem]] });
  deadLetter(state, queue, { ...message, properties, priority: known.priority ?? 0 }, "format");
  return "dead";
}
