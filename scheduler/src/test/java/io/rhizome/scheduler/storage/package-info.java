// SPDX-License-Identifier: Apache-2.0
@NullMarked
package io.rhizome.scheduler.storage;

import org.jspecify.annotations.NullMarked;
