package io.assent.participant.autoconfigure;

import io.assent.participant.facts.Dialect;
import io.assent.participant.internal.branch.BranchDataSource;

/**
 * The database of the participant, made ready: its tables are there as far as the settings say.
 *
 * @param dataSource the application's data source
 * @param dialect what is special about the engine
 * @param connections how many branches may be live at once
 */
record ParticipantDatabase(BranchDataSource dataSource, Dialect dialect, int connections) {}
