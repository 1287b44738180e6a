import { Access, Survey } from "@coterie/service-kit/internal/gateway";

/** Ends a method before it acts. */
const surveyed = new Error("The fields are known.");

class Paths extends Survey {
  #path;
  #found;

  constructor(path, found) {
    super();
    this.#path = path;
    this.#found = found.add(path);
  }

  #below(step) {
    return new Paths(`${this.#path}/${step}`, this.#found);
  }

  #visit(fields) {
    for (const [name, check] of Object.entries(fields))
      try {
        check(name, this.#below(name));
      } catch {}
  }

  fields(fields) {
    this.#visit(fields);
    // A log leaves these two fields to its service.
    const inner = /\.(propose|read)$/.test(this.#path) && ["command", "query"].find((name) => name in fields);
    if (inner) return { [inner]: this.#below(inner), seen: 0 };
    throw surveyed;
  }

  variants(key, known) {
    for (const [type, fields] of Object.entries(known)) this.#below(`${key}=${type}`).#visit(fields);
    throw surveyed;
  }

  values(allowed) {
    if (this.#path.includes("/")) for (const value of allowed) this.#found.add(`${this.#path}=${value}`);
  }
}

/** The paths of all methods, fields and listed values that a gateway accepts. */
export async function pathsOf(gateway) {
  const found = new Set();
  const signal = AbortSignal.abort();
  const caller = { id: "test.test", access: new Access("test", "all"), closed: signal, charge() {} };
  for (const [name, method] of await gateway.allMethods())
    await Promise.try(() => method.run(new Paths(name, found), { caller, signal, timeoutMs: 1_000 })).catch(
      () => {},
    );
  return [...found].sort();
}

/** The method and the smallest argument that use a path. */
export function callOf(path) {
  const [method, ...steps] = path.split("/");
  const wrap = (inner, [field, value]) =>
    value === undefined ? { [field]: inner } : { [field]: value, ...inner };
  return [method, steps.map((step) => step.split("=")).reduceRight(wrap, {})];
}
