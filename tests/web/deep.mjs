// Whether generated inputs have their full number, as in `make test-deep`.

export const DEEP = process.env.DEEP === "1";
