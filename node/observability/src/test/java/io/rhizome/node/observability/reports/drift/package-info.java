// SPDX-License-Identifier: Apache-2.0
/** Tests of the state machines of drift. */
@NullMarked
package io.rhizome.node.observability.reports.drift;

import org.jspecify.annotations.NullMarked;
