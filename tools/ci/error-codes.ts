// Reads the error codes of a package from its source. Each code is described in a doc comment:
//
//   /**
//    * What the error means.
//    * - May have happened: no
//    * - What to do: Retry.
//    */
//
// The comment belongs to a class with a constant `code`, or to a member of an exported union type whose name ends in `Code`.
// The first code span in the comment of such a type says where its codes appear: "The values of `GatewayError.code`."

export interface Description {
  readonly meaning: string;
  readonly happened: string;
  readonly advice: string;
}

export interface ErrorCode {
  readonly package: string;
  /** Undefined for a class that passes on the code of another error. */
  readonly code: string | undefined;
  /** The class, or the property in which the code appears. */
  readonly carrier: string;
  /** The replicated logs share one description for each kind of error. */
  readonly description: Description;
}

export interface Source {
  readonly package: string;
  readonly path: string;
  readonly text: string;
}

interface ErrorClass {
  readonly source: Source;
  readonly name: string;
  readonly base: string;
  readonly comment: string;
  readonly body: string;
}

/** The values that a comment may give for "May have happened", and the term that the page shows for each. */
export const outcomes: Readonly<Record<string, string>> = {
  no: "No effect",
  yes: "Uncertain",
  "check `mayCommit`": "Check `mayCommit`",
  "check `mayHaveHappened`": "Check `mayHaveHappened`",
  "not applicable": "",
};
const answers = Object.keys(outcomes);
const comment = String.raw`(?:/\*\*((?:(?!\*/)[\s\S])*)\*/\s*)?`;
const classPattern = new RegExp(
  String.raw`${comment}^(?:export )?(?:abstract )?class (\w+) extends ([\w.]+) \{(\}|[\s\S]*?^\})`,
  "gm",
);
const unionPattern = new RegExp(String.raw`${comment}^export type \w+Code =([\s\S]*?");$`, "gm");
const memberPattern = new RegExp(`${comment}(?:\\| )?"([\\w-]+)"`, "g");
/** The packages that define the base classes of the others. */
const foundations = ["node-kit", "options"];

function parse(text: string): Description | undefined {
  const flat = text.replaceAll(/\s*\n\s*\* */g, " ").trim();
  const [, meaning, happened, advice] =
    /^(.+) - May have happened: (.+) - What to do: (.+)$/.exec(flat) ?? [];
  if (!meaning || !happened || !advice || !answers.includes(happened)) return undefined;
  return { meaning: meaning.trim(), happened, advice };
}

/** Collects the codes of all packages, and the problems with their descriptions. */
export class Catalog {
  readonly codes: ErrorCode[] = [];
  readonly problems: string[] = [];
  readonly #sources: readonly Source[];
  readonly #classes: readonly ErrorClass[];
  readonly #descriptions: Map<ErrorClass, Description> = new Map();

  constructor(sources: readonly Source[]) {
    this.#sources = sources;
    this.#classes = sources.flatMap((source) =>
      Array.from(source.text.matchAll(classPattern), ([, comment = "", name = "", base = "", body = ""]) => ({
        source,
        name,
        base,
        comment,
        body,
      })).filter(({ base }) => /(Error|Failure)$/.test(base)),
    );
    for (const one of this.#classes) this.#addClass(one);
    for (const one of this.#classes) this.#addLogClass(one);
    for (const source of sources) this.#addUnions(source);
    for (const source of sources) this.#findUndescribed(source);
  }

  #find(name: string, packages: readonly string[]): ErrorClass | undefined {
    return packages.flatMap((wanted) =>
      this.#classes.filter((one) => one.name === name && one.source.package === wanted),
    )[0];
  }

  /** The constant value of `mayCommit`, "varies", or undefined if the class has no such property. */
  #mayCommit({ body, base, source }: ErrorClass): string | undefined {
    const constant = /\bmayCommit(?: =|:) (true|false)\b(?:;| \}\))/.exec(body)?.[1];
    if (constant !== undefined) return constant;
    if (body.includes("readonly mayCommit")) return "varies";
    const parent = base.startsWith("kit.")
      ? this.#find(base.slice("kit.".length), foundations)
      : this.#find(base, [source.package, ...foundations]);
    return parent && this.#mayCommit(parent);
  }

  #describe({ path }: Source, name: string, text: string): Description | undefined {
    const description = parse(text);
    if (description === undefined)
      this.problems.push(
        `${path}: the comment of ${name} needs a meaning, "- May have happened: ${answers.join(" | ")}" and "- What to do: ..."`,
      );
    return description;
  }

  #addClass(one: ErrorClass): void {
    const { source, name, base, body, comment } = one;
    // A protocol's subclass repeats its parent's comment for editors. See `#addLogClass`.
    if (base.startsWith("errors.")) return;
    const [, literal, constant] = /readonly code(?:: string)? = (?:"([^"]+)"|(\w+))/.exec(body) ?? [];
    const code = constant ? new RegExp(`const ${constant} = "(.+)"`).exec(source.text)?.[1] : literal;
    if (!literal && !constant && !comment.includes("May have happened")) return;
    const description = this.#describe(source, name, comment);
    if (description === undefined) return;
    const mayCommit = this.#mayCommit(one);
    const { happened } = description;
    const required = { true: "yes", false: "no" }[mayCommit ?? ""];
    if (required !== undefined && happened !== required)
      this.problems.push(
        `${source.path}: ${name} says "${happened}", but its mayCommit is always ${mayCommit}`,
      );
    if (mayCommit === undefined && happened.includes("mayCommit"))
      this.problems.push(`${source.path}: ${name} refers to mayCommit, but has no such property`);
    this.#descriptions.set(one, description);
    this.codes.push({ package: source.package, code, carrier: name, description });
  }

  /** Adds a class that `protocolErrors` derives from a class of log-engine. */
  #addLogClass({ source, name, base, comment }: ErrorClass): void {
    const prefix = /protocolErrors\("(\w+)"\)/.exec(source.text)?.[1];
    if (prefix === undefined || !base.startsWith("errors.")) return;
    const parent = this.#find(base.slice("errors.".length), ["log-engine"]);
    const general = this.codes.find(({ description }) => description === this.#descriptions.get(parent!));
    if (general === undefined) return;
    if (comment.includes("May have happened") && comment !== parent!.comment)
      this.problems.push(
        `${source.path}: the comment of ${name} differs from that in ${parent!.source.path}`,
      );
    const code = general.code!.replace(/^LOG/, prefix);
    this.codes.push({ ...general, package: source.package, code, carrier: name });
  }

  #addUnions(source: Source): void {
    for (const [, about = "", members = ""] of source.text.matchAll(unionPattern)) {
      const carrier = /`(.+?)`/.exec(about)?.[1] ?? "code";
      for (const [, text = "", code = ""] of members.matchAll(memberPattern)) {
        const description = this.#describe(source, code, text);
        if (description) this.codes.push({ package: source.package, code, carrier, description });
        const uses = this.#sources.reduce((sum, { text }) => sum + text.split(`"${code}"`).length - 1, 0);
        if (uses < 2) this.problems.push(`${source.path}: ${code} is described, but never used`);
      }
    }
  }

  /** Finds codes that are passed to a constructor, or set on a plain object or error, without being described anywhere. */
  #findUndescribed({ package: name, path, text }: Source): void {
    const carriers = this.#classes
      .filter(({ source, body }) => source.package === name && /constructor\([^)]*\bcode: string/.test(body))
      .map((one) => String.raw`|new ${one.name}\(\s*(?:\d+,\s*)?`);
    const written = new RegExp(
      String.raw`(?:\bcode: |\.code = ${carriers.join("")})"([\w-]+)"|"(ERR_[A-Z_]+)", `,
      "g",
    );
    for (const [, given, remote] of text.matchAll(written)) {
      const code = given ?? remote;
      if (
        this.codes.some((one) => one.code === code) ||
        this.problems.some((one) => one.includes(` ${code} `))
      )
        continue;
      this.problems.push(`${path}: the code ${code} is not described: add it to a union type named ...Code`);
    }
  }
}
