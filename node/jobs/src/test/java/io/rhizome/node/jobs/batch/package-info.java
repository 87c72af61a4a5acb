// SPDX-License-Identifier: Apache-2.0
@NullMarked
package io.rhizome.node.jobs.batch;

import org.jspecify.annotations.NullMarked;
