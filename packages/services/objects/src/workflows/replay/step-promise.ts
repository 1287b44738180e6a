/** The promise of a step. It notes whether the workflow has awaited it, or has passed it to a function like `Promise.race`. */
export class StepPromise extends Promise<never> {
  isAwaited = false;
}

// `await`, `then` and the functions of `Promise` all read `constructor`. As it returns `Promise`, they treat the promise as a
// plain one, and continue in the same order.
void Object.defineProperty(StepPromise.prototype, "constructor", {
  get(this: StepPromise) {
    this.isAwaited = true;
    return Promise;
  },
});
