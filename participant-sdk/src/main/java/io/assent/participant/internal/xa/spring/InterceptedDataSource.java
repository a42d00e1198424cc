package io.assent.participant.internal.xa.spring;

/** Marks a data source that the SDK already intercepts. Its connections answer {@code isWrapperFor} for this type. */
public interface InterceptedDataSource {}
