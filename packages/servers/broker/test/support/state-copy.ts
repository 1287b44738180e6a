const references = [
  "node",
  "vhost",
  "connection",
  "channel",
  "owner",
  "queue",
  "source",
  "target",
  "consumer",
  "active",
];

/** A plain copy of all fields of the state, in which members that have applied the same entries are equal. */
export function stateOf({ state }) {
  // A snapshot keeps no details of deleted queues and cancelled consumers.
  const nameOf = (part) =>
    part.isDeleted || (part.tag !== undefined && part.channel.consumers.get(part.tag) !== part)
      ? "gone"
      : (part.tag ?? part.id ?? part.number ?? part.name);
  const copy = (value, key = "") => {
    if (typeof value !== "object" || value === null) return value;
    if (references.includes(key)) return nameOf(value);
    if (value instanceof Uint8Array) return Buffer.from(value).toString("latin1");
    if (value instanceof Date) return value;
    if (key === "lanes")
      return value.map((lane) =>
        copy([lane.latestExpiry, lane.early, lane.parts.returned, [...lane.messages()]]),
      );
    if (key === "incoming") return [...value].map(({ source, key }) => `${source.name} ${key}`).sort();
    if (value instanceof Map)
      return new Map([...value].map(([name, item]) => [name.name ?? name, copy(item)]));
    if (Symbol.iterator in value || "toArray" in value)
      return [...(value.toArray?.() ?? value)].map((item) => copy(item));
    const fields = Object.entries(value).filter(([, item]) => item !== undefined);
    return Object.fromEntries(fields.map(([name, item]) => [name, copy(item, name)]));
  };
  const {
    overflow: _,
    output: __,
    queuesWithFormat,
    ...fields
  } = { ...state, downtime: state.downtime.stored() };
  return copy({ ...fields, formatted: [...queuesWithFormat].map(nameOf).sort(), nextDue: state.nextDue });
}
