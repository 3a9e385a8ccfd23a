#pragma once

#include "CLinuxCards.h"
#include "CLinuxCrash.h"
#include "CLinuxFiles.h"
#include "CLinuxMemory.h"
#include "CLinuxPages.h"
#include "CLinuxProcesses.h"
#include "CLinuxQueues.h"
#include "CLinuxSockets.h"
