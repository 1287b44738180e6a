// Programs use these functions to pick some fields of a request, so they do not refuse the others.
import * as strict from "@coterie/client-protocol/internal/gateway";

function pick(sent: unknown, names: readonly string[]): unknown {
  if (typeof sent !== "object" || sent === null) return sent;
  return Object.fromEntries(names.filter((name) => name in sent).map((name) => [name, sent[name as never]]));
}

/** Returns an object with only these fields, in this order. */
export function fieldsOf<Valid>(name: string, sent: unknown, fields: strict.Fields): Valid {
  return strict.fieldsOf(name, pick(sent, Object.keys(fields)), fields);
}

/** Like `fieldsOf`, for a request whose field `type` selects the other fields. */
export function fieldsByType<Valid>(
  name: string,
  sent: unknown,
  known: Readonly<Record<string, strict.Fields>>,
): Valid {
  const names = Object.values(known).flatMap(Object.keys);
  return strict.fieldsByType(name, pick(sent, ["type", ...names]), known, names);
}
