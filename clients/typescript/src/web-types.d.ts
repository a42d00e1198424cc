// The declarations of structured-headers use this type, which only the DOM library declares globally.
type BufferSource = ArrayBufferView | ArrayBuffer;
