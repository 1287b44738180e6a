import { jobs } from "../../lib/jobs.js";

export async function POST(request) {
  const { to, delayMs = 0 } = await request.json();
  const tasks = await jobs();
  return Response.json({ id: await tasks.add("email", { to }, { delayMs }) }, { status: 202 });
}
