// SPDX-License-Identifier: Apache-2.0
/**
 * Fits a request to a converted model of tables, and refuses the rows that its original refuses.
 * Depends only on tensors. Start at {@link io.rhizome.node.executor.tables.TableRequests}.
 */
@NullMarked
package io.rhizome.node.executor.tables;

import org.jspecify.annotations.NullMarked;
