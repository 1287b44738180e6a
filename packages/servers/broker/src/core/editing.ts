import { editProperties, type PropertyChanges } from "../amqp/edit-properties.ts";
import { type Properties, readProperties, writeProperties } from "../amqp/properties.ts";

/** Returns a message's properties with changes. Before version 3 of the rules, all properties are encoded again. */
export function edited(rules: number, properties: Uint8Array, changes: PropertyChanges): Uint8Array {
  if (rules >= 3) return editProperties(properties, changes);
  const known = readProperties(properties);
  const headers = new Map(known.headers);
  for (const [name, value] of changes.headers ?? [])
    if (value === undefined) headers.delete(name);
    else headers.set(name, value);
  return writeProperties({
    ...known,
    ...changes,
    headers: changes.headers ? headers : known.headers,
  } as Properties);
}
