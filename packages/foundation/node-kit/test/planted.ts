// Bugs that the tests must find, each by changing one place: `npm run simulate -- node-kit --planted`.
export const planted = [
  {
    name: "answers-remembered-one-less",
    what: "stores one answer less than `answersMax` for methods with `once`",
    file: "src/rpc/once.ts",
    find: "if (this.#answers.size >= this.#max)",
    replace: "if (this.#answers.size >= this.#max - 1)",
    test: "test/quick.test.ts",
  },
];
