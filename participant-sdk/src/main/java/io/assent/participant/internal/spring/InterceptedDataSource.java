package io.assent.participant.internal.spring;

/** Marks a data source that the SDK already intercepts. */
public interface InterceptedDataSource {}
