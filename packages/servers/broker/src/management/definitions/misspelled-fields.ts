import { nearest } from "@coterie/options";
import type { Fields } from "../fields.ts";

/** The fields of each list of a definitions file. */
const fieldsOfKind: Readonly<Record<string, readonly string[]>> = {
  users: ["name", "password", "password_hash", "hashing_algorithm", "tags", "administrator", "limits"],
  vhosts: ["name", "description", "tags", "default_queue_type", "defaultqueuetype", "metadata", "limits"],
  policies: ["vhost", "name", "pattern", "apply-to", "definition", "priority"],
  queues: ["vhost", "name", "type", "durable", "auto_delete", "arguments"],
  exchanges: ["vhost", "name", "type", "durable", "auto_delete", "internal", "arguments"],
  bindings: ["vhost", "source", "destination", "destination_type", "routing_key", "arguments"],
};

/** Fields of RabbitMQ's listings, which some tools copy into definitions. */
const listedFields = ["node", "state", "tracing", "properties_key"];
/** The search for a similar name takes time, so it covers only this many fields of an item, and only short names. */
const fieldsMax = 16;
const nameLengthMax = 32;

/** The unknown fields that resemble a field which the item lacks, each with the field that was probably meant. */
export function misspelledFields(kind: string, item: Fields): readonly (readonly [string, string])[] {
  const known = fieldsOfKind[kind] ?? [];
  const lacking = known.filter((name) => !item.has(name));
  return Object.keys(item.json)
    .filter((name) => !known.includes(name) && !listedFields.includes(name) && name.length <= nameLengthMax)
    .slice(0, fieldsMax)
    .flatMap((name) => {
      const meant = name.startsWith("x-") ? `arguments.${name}` : nearest(name, lacking);
      return meant === undefined ? [] : [[name, meant] as const];
    });
}
