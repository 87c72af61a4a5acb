// SPDX-License-Identifier: Apache-2.0
/** What the faults and the activities of a storm share: the mesh, and the record of outages. */
@NullMarked
package io.rhizome.storm.stage;

import org.jspecify.annotations.NullMarked;
