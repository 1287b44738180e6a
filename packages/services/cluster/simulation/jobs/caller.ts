import { sleep } from "@coterie/host";
import { runsOf } from "@coterie/objects/workflows";
import { type Application, type Environment, setLimit } from "./application.ts";
import { attemptsOf, type Call, never, type Request } from "./history.ts";
import type { NewJob, Story } from "./stories.ts";

/** Makes the calls of stories, and records them. */
export class Caller {
  readonly #application: Application;
  readonly #environment: Environment;

  constructor(application: Application, environment: Environment) {
    this.#application = application;
    this.#environment = environment;
  }

  async play(story: Story): Promise<void> {
    if (story.op === "job") await this.#job(story);
    if (story.op === "run") await this.#run(story);
    if (story.op === "series") await this.#series(story);
    if (story.op === "order") await this.#order(story);
    if (story.op === "limit") setLimit(this.#application, this.#environment, story.concurrency);
  }

  async #job({ job, later }: Story & { op: "job" }): Promise<void> {
    let id = await this.#add(job);
    for (const [i, [afterMs, op]] of later.entries()) {
      if (id === undefined) return;
      await this.#sleep(afterMs);
      if (op === "add")
        id = await this.#add({ ...job, input: { ...job.input, label: `${job.input.label}.${i}` } });
      else await this.#ask(op, job.name, op === "retry" || op === "result" ? id : (job.options.id ?? id));
    }
  }

  async #run({ job, abortAfterMs }: Story & { op: "run" }): Promise<void> {
    const running = this.#record({ op: "run", ...job }, () =>
      this.#application.tasks.run(job.name, job.input, job.options),
    );
    if (abortAfterMs !== undefined) {
      await this.#sleep(abortAfterMs);
      await this.#askIfStarted("abort", job);
    }
    await running;
  }

  async #series({ jobs, gapMs }: Story & { op: "series" }): Promise<void> {
    for (const job of jobs) {
      await this.#add(job);
      if (job.options.delayMsMax) await this.#ask("get", job.name, job.options.id!);
      await this.#sleep(gapMs);
    }
    for (const job of jobs)
      if (job.options.replace && job.input.endings.includes("fatal")) await this.#askIfStarted("retry", job);
  }

  async #order({ id: name, order, later, crashAfterMs }: Story & { op: "order" }): Promise<void> {
    const { objects } = this.#application;
    const run = objects.get("order", name);
    const actions = {
      "await run": () => runsOf(objects).result("order", name),
      "cancel run": () => run.cancel(),
      "retry run": () => run.retry(),
      "rewind run": () => run.retry({ from: order.jobs[0]!.name }),
    };
    if (!(await this.#record({ op: "start run", name }, () => run.start(order)))) return;
    const firstChange = later.findIndex(([, op]) => !op.startsWith("await"));
    for (const [i, [afterMs, op]] of later.entries()) {
      if (op !== "await job") await this.#sleep(afterMs);
      if (crashAfterMs && i === firstChange) this.#environment.crashRun(name, crashAfterMs);
      if (op === "await job") await this.#awaitStart(order.jobs[0]!);
      else if (op === "retry" || op === "abort")
        for (const job of order.jobs) await this.#askIfStarted(op, job);
      else await this.#record<unknown>({ op, name }, actions[op]);
    }
  }

  async #awaitStart(job: Pick<NewJob, "input">): Promise<void> {
    for (let i = 0; i < 100 && attemptsOf(this.#environment.history, job).length === 0; i++)
      await this.#sleep(30);
  }

  #add(job: NewJob): Promise<number | undefined> {
    return this.#record({ op: "add", ...job }, () =>
      this.#application.tasks.add(job.name, job.input, job.options),
    );
  }

  /** Like an operator, who finds the job's id in a worker's log. */
  async #askIfStarted(op: "retry" | "abort", job: Pick<NewJob, "name" | "input">): Promise<void> {
    const attempt = attemptsOf(this.#environment.history, job).at(-1);
    if (attempt) await this.#ask(op, job.name, attempt.id);
  }

  #ask(
    op: "result" | "get" | "cancel" | "abort" | "retry",
    name: string,
    target: number | string,
  ): Promise<unknown> {
    const { tasks } = this.#application;
    return this.#record<unknown>({ op, name, target }, () => {
      if (op === "result") return tasks.result(name, target);
      if (op === "get") return tasks.get(name, target);
      return op === "retry"
        ? tasks.retry(Number(target))
        : tasks.cancel(name, target, { running: op === "abort" });
    });
  }

  async #record<Output>(request: Request, act: () => Promise<Output>): Promise<Output | undefined> {
    const { history, now } = this.#environment;
    const call: Call = {
      ...request,
      machine: this.#application.host.id,
      invokedAt: now(),
      completedAt: never,
    };
    history.calls.push(call);
    try {
      call.output = await act();
      call.completedAt = now();
    } catch (error) {
      call.error = (error as { code?: string }).code ?? String(error);
      call.failedAt = now();
      if (/^(TASK|WORKFLOW)_/.test(call.error)) call.completedAt = now();
    }
    return call.output as Output | undefined;
  }

  #sleep(ms: number): Promise<void> {
    return sleep(this.#application.host.clock, ms);
  }
}
