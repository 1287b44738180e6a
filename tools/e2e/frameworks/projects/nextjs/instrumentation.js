// Next.js calls this when the server starts, so waiting jobs run before the first request.
export async function register() {
  if (process.env.NEXT_RUNTIME === "nodejs") {
    const { jobs } = await import("./lib/jobs.js");
    await jobs();
  }
}
