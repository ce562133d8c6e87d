/* The commands of scenes about an application's rows (scene.h). */
#ifndef COLUMBA_GOLDEN_ROWS_H
#define COLUMBA_GOLDEN_ROWS_H

struct scene;

void play_row(struct scene *scene);
void play_row_if(struct scene *scene);
void play_rows(struct scene *scene);

#endif
