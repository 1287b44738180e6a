import { GatewayError } from "../client/error.ts";
import { encodePart } from "../core/values/json.ts";

/** A recursive schema would overflow the stack on a deeper argument. */
const DEPTH_MAX = 200;

/** Checks what a client has sent, before a schema sees it. Throws `GatewayError`. */
export function demandSafeArgument(argument: unknown): void {
  demandSafe(argument, "The argument", true);
}

/** Checks what the method will get. Throws `GatewayError`. */
export function demandStorableOutput(output: unknown): void {
  try {
    encodePart(output, "The output of the schema");
  } catch (error) {
    throw new GatewayError({ code: "invalid", message: (error as Error).message });
  }
  demandSafe(output, "The output of the schema", false);
}

/**
 * Refuses `NaN` and `Infinity`, which many schemas take for numbers. In a client's message, an object occurs twice only through
 * a reference. References are refused, because a few of them can stand for a value of any size.
 */
function demandSafe(root: unknown, what: string, isFromClient: boolean): void {
  const seen = new Set<object>();
  const path: unknown[] = [];
  const refuse = (found: string): never => {
    const place = path.length > 0 ? ` at ${path.slice(0, 8).join(".").slice(0, 200)}` : "";
    throw new GatewayError({
      code: "invalid",
      message: `${what} has ${found}${place}. Send a simpler value.`,
    });
  };
  const visit = (value: unknown): void => {
    if (typeof value === "number" && !Number.isFinite(value)) refuse(String(value));
    if (typeof value !== "object" || value === null || ArrayBuffer.isView(value)) return;
    if (seen.has(value)) return isFromClient ? refuse("a cycle") : undefined;
    seen.add(value);
    if (path.length >= DEPTH_MAX) refuse(`more than ${DEPTH_MAX} levels`);
    const members = Symbol.iterator in value ? [...(value as Iterable<unknown>)] : value;
    for (const [key, member] of Object.entries(members)) {
      path.push(key);
      visit(member);
      path.pop();
    }
  };
  visit(root);
}
