/**
 * Options as a factory takes them: each optional one may be `undefined`, which selects its default, even with
 * `exactOptionalPropertyTypes`. `Nested` names the options that contain further options.
 */
export type AllowUndefined<Options, Nested = never> = {
  [Name in keyof Options]:
    | (Name extends Nested ? AllowUndefined<Options[Name], Nested> : Options[Name])
    | (object extends Pick<Options, Name> ? undefined : never);
};
