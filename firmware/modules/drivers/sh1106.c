// An SH1106 display. The module is the same as that of ssd1306, and tells them apart by DEVICE_DRIVER.
#include "oled.h"
