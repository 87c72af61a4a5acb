// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.jobs;

/**
 * A range of a job's items that a node claims as a unit.
 *
 * @param number the slice's index, from 0
 * @param first the index of the first item, from 0
 * @param count the number of items, at least 1
 */
public record Slice(JobId job, int number, int first, int count) {}
