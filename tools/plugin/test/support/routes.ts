// Takes the place of a generated app's routes.ts, as a user's own code does.
import { once } from "node:events";

export async function route(stack, request, response, stopping): Promise<void> {
  const { pathname, searchParams } = new URL(request.url, "http://node");
  const send = (status: number, body: unknown) => response.writeHead(status).end(JSON.stringify(body));
  if (pathname === "/nodes") return send(200, stack.roster.nodes());
  const [part, id] = [pathname.slice(1), searchParams.get("id")];
  if (!(part in stack)) return send(404, `This release lacks ${part}.`);
  // Reading a part throws until its group has begun.
  const opened = stack[part];
  console.log(JSON.stringify({ accepted: id }));
  if (searchParams.has("untilStop") && !stopping.aborted) await once(stopping, "abort");
  if (searchParams.has("forEver")) await new Promise(() => {});
  if (part === "tags") await opened.add(id);
  else if (part === "bank") await opened.transfer("n2", 1, { from: "n1" });
  else await opened.propose({ add: 1 });
  send(200, "done");
}
