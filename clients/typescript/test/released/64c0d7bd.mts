// What release 64c0d7bd added to the public API of cb47c16f. The compiler checks that the current package is
// compatible with it, when it builds the tests. Nothing imports this file. Do not edit it to accept a change.
import type * as client from "@assent/client";

/** Compiles only if a value of the first type can be used as the second. */
type Assignable<From extends To, To> = [From, To];

/** Also requires every property to exist, because an optional one could otherwise be removed unnoticed. */
type Accepted<Released extends Current, Current, Keys extends keyof Current> = [Released, Keys];

// Types that applications pass in

interface CallInit {
    undo?: boolean;
}

export type Arguments = [Accepted<CallInit, client.CallInit, keyof CallInit>];

// Classes

interface Assent {
    close: (timeout?: number | string) => Promise<void>;
}

export type Classes = [Assignable<client.Assent<unknown>, Assent>];
