package io.assent.participant.internal.branch;

/** Marks a data source that the SDK already intercepts. */
public interface InterceptedDataSource {}
