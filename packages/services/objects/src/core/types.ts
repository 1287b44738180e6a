import { refuseUnknown } from "@coterie/options";
import type { AnyDefinition, Definitions } from "../definition.ts";
import { ObjectOptionError } from "../errors.ts";
import { connectionMethods } from "./connections.ts";
import { stateBytesMax } from "./limits.ts";
import { hooksOf, type WorkflowHooks } from "./runtime.ts";
import { InitialFields } from "./values/initial-fields.ts";
import { encode } from "./values/json.ts";

/** A definition that was checked. */
export interface ObjectType {
  readonly definition: AnyDefinition;
  readonly version: number;
  /** The initial state as JSON. */
  readonly initial: string;
  /** Undefined for a workflow, whose state is not the application's. */
  readonly fields: InitialFields | undefined;
  readonly methods: ReadonlyMap<string, AnyDefinition["methods"][string]>;
  /** Undefined unless the type is a workflow. */
  readonly workflow: WorkflowHooks | undefined;
}

const fields = [
  "initial",
  "types",
  "version",
  "migrate",
  "methods",
  "onAlarm",
  "onConnect",
  "onDisconnect",
  "browser",
];
const isObject = (value: unknown): boolean =>
  typeof value === "object" && value !== null && !Array.isArray(value);

/** Throws `ObjectOptionError` and `ObjectValueError`. */
export function typesOf(definitions: Definitions): ReadonlyMap<string, ObjectType> {
  if (!isObject(definitions))
    throw new ObjectOptionError("Pass the definitions by the names of their types: { room }.");
  return new Map(Object.entries(definitions).map(([type, definition]) => [type, typeOf(type, definition)]));
}

export const isTypeName = (type: unknown): boolean => typeof type === "string" && /^[\w.-]{1,64}$/.test(type);

export function typeOf(type: string, definition: AnyDefinition): ObjectType {
  const demand = (holds: boolean, must: string): void => {
    if (!holds) throw new ObjectOptionError(`The type ${JSON.stringify(type)} must ${must}.`);
  };
  demand(isTypeName(type), "have a name of 1 to 64 letters, digits, dots, hyphens and underscores");
  demand(
    isObject(definition) && isObject(definition.methods),
    "be a definition: pass { name: defineObject({ initial, methods }) }",
  );
  refuseUnknown("defineObject", definition, fields, ObjectOptionError);
  const { version = 1, initial, migrate, onAlarm, onConnect, onDisconnect, browser = {} } = definition;
  const methods = new Map(Object.entries(definition.methods));
  demand(initial !== undefined, "have an initial state, such as {}");
  demand(Number.isSafeInteger(version) && version >= 1, "have a version that is a whole number from 1");
  demand(
    migrate === undefined || definition.version !== undefined,
    "have a version, because migrate runs only for the state of a lower version. Add version: 2",
  );
  for (const [name, value] of [
    ...methods,
    ...Object.entries({ migrate, onAlarm, onConnect, onDisconnect }).filter(([, hook]) => hook !== undefined),
  ])
    demand(typeof value === "function", `have a function as ${name}`);
  demand(!methods.has("then"), "not have a method named then, because await would call it");
  demand(isObject(browser), "have an object as browser");
  for (const [name, schema] of Object.entries(browser)) {
    demand(methods.has(name), `have the method ${name}, which browser names`);
    demand(
      schema === true || typeof schema?.["~standard"]?.validate === "function",
      `have a Standard Schema or true as browser.${name}`,
    );
  }
  const workflow = hooksOf(definition);
  const text = encode(initial, `The initial state of ${type}`, stateBytesMax);
  return {
    definition,
    version,
    methods: new Map([...methods, ...Object.entries(connectionMethods(definition))]),
    workflow,
    initial: text,
    fields: workflow ? undefined : new InitialFields(text),
  };
}
