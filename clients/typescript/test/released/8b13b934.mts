// Release 8b13b934 added nothing to the public API of 64c0d7bd, so the files of the earlier releases also cover it.
export {};
