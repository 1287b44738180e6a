// V8 allocates the getters of an object literal in its old generation, so all that they reach survives until a full collection.
// The getters of a class would be lost in `{ ...object }`. These accessors are shared like the latter, and own like the former.

const sourceKey: unique symbol = Symbol("source");

/** Returns a function that adds these properties to an object. They read and write the given source. */
export function accessors<Source, Values>(
  getters: { readonly [Name in keyof Values]: (source: Source) => Values[Name] },
  setters: { readonly [Name in keyof Values]?: (source: Source, value: Values[Name]) => void } = {},
): <Target extends object>(source: Source, target: Target) => Target & Values {
  type Holder = { [sourceKey]: Source };
  const properties = (Object.keys(getters) as (keyof Values)[]).map((name) => {
    const [get, set] = [getters[name], setters[name]];
    const descriptor: PropertyDescriptor = { enumerable: true, configurable: true };
    descriptor.get = function (this: Holder) {
      return get(this[sourceKey]);
    };
    if (set)
      descriptor.set = function (this: Holder, value) {
        set(this[sourceKey], value);
      };
    return { name, descriptor };
  });
  return (source, target) => {
    (target as Holder)[sourceKey] = source;
    for (const { name, descriptor } of properties) Object.defineProperty(target, name, descriptor);
    return target as typeof target & Values;
  };
}
