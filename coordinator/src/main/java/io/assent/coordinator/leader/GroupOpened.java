package io.assent.coordinator.leader;

/**
 * The application event that follows when a running node has started to host a group. Listeners register the group's
 * gauges, which are removed by their tag when the node stops hosting it.
 */
public record GroupOpened(Group group, Log log) {}
